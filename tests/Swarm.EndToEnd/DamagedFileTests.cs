namespace Swarm.EndToEnd;

/// <summary>A daemon starts, keeps its containers running and keeps the files, although its records are damaged.</summary>
public sealed class DamagedFileTests
{
    [Fact]
    public async Task Damaged_records_are_kept_and_reported()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        List<string> records;
        string running;
        await using (var first = await DaemonProcess.RunAsync(environment, "a", "--live-restore"))
        {
            await first.DockerOkAsync("import", environment.Image, "box");
            await first.DockerOkAsync("network", "create", "net");
            await first.DockerOkAsync("run", "--network", "none", "-v", "data:/data", "box", "sh", "-c", "echo >/data/f");
            running = await first.DockerOkAsync("run", "-d", "--network", "none", "box", "sleep", "1000");
            await first.StopAsync();
            var search = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 };
            records = [.. Directory.GetFiles(first.DataRoot, "*.json", search)];
            records.ForEach(path => File.WriteAllText(path, "{damaged"));
        }

        await using var daemon = await DaemonProcess.RunAsync(environment, "a");

        Assert.Equal(running, await daemon.DockerOkAsync("ps", "-q", "--no-trunc"));
        Assert.True(File.Exists($"{daemon.DataRoot}/volumes/data/_data/f"));
        Assert.All(records, path =>
            Assert.Contains(
                "{damaged",
                Directory.GetFiles(Path.GetDirectoryName(path)!, Path.GetFileName(path) + "*").Select(File.ReadAllText)
            )
        );
        await daemon.UntilAsync("the damage is reported", async () =>
        {
            var report = (await environment.InsideAsync(LabFixture.Binary, "-H", daemon.Host, "doctor")).Output;
            return report.Contains("cannot read the record", StringComparison.Ordinal) ? report : null;
        });
        await daemon.DockerOkAsync("rm", "-f", running);
    }
}
