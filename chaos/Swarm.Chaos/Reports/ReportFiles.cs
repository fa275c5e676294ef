using System.Text.Json;

namespace Swarm.Chaos.Reports;

/// <summary>Writes the files of a report: the verdicts in three formats, every operation, and the application's logs.</summary>
public static class ReportFiles
{
    public const string ApplicationLog = "application.log",
        Logs = "logs",
        Run = "run",
        Page = "report.html";

    private const string Data = "report.json",
        JUnit = "junit.xml",
        History = "history.jsonl";

    public static string Folder(string root, string scenario, long seed) => Path.Combine(root, $"{scenario}-{seed}");

    /// <summary>Returns whether a path is the folder of a report, or the hidden lock beside one.</summary>
    internal static bool IsOfReport(string path)
    {
        var isLock = Path.GetFileName(path).StartsWith('.') && Path.GetExtension(path) == ".lock";
        var isFolder = File.Exists(Path.Combine(path, Data)) && File.Exists(Path.Combine(path, Page));
        return isLock || isFolder;
    }

    /// <summary>Reads the reports of shards in a folder and below it, except in hidden ones, where a run puts a report aside.</summary>
    /// <exception cref="RunException">The folder or a report cannot be read.</exception>
    public static IReadOnlyList<RunReport> ReadShards(string folder)
    {
        var path = folder;
        try
        {
            var reports = new List<RunReport?>();
            foreach (
                var file in Directory.GetFiles(
                    folder,
                    Data,
                    new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = false }
                )
            )
            {
                path = file;
                using var stream = File.OpenRead(file);
                using var document = JsonDocument.Parse(stream);
                var isShard = document.RootElement.ValueKind == JsonValueKind.Object && document.RootElement.TryGetProperty("part", out _);
                reports.Add(isShard ? document.Deserialize(ReportJson.Default.RunReport) : null);
            }

            return [.. reports.OfType<RunReport>()];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new RunException($"cannot read {path}: {e.Message}", e);
        }
    }

    public static string Json(RunReport report) => JsonSerializer.Serialize(report, ReportJson.Default.RunReport);

    public static void Write(string folder, RunReport report)
    {
        Directory.CreateDirectory(folder);
        File.WriteAllText(Path.Combine(folder, Data), Json(report));
        File.WriteAllText(Path.Combine(folder, JUnit), JUnitReport.Write(report));
        File.WriteAllText(Path.Combine(folder, Page), HtmlReport.Write(report));
        File.WriteAllLines(
            Path.Combine(folder, History),
            report.Operations.Select(o => JsonSerializer.Serialize(o, HistoryJson.Default.Operation))
        );
        if (report.Tasks.Count > 0)
        {
            WriteLog(Path.Combine(folder, Logs), Chronicle.Of(report));
        }
    }

    /// <summary>Replaces the report of an earlier run, and removes its logs.</summary>
    public static void Replace(string folder, RunReport report)
    {
        foreach (var log in LogsIn(folder))
        {
            File.Delete(log);
        }

        Write(folder, report);
    }

    /// <summary>Moves a report into the place of another. What else the two folders have is the user's, and stays.</summary>
    public static void Move(string source, string target)
    {
        foreach (var file in FilesIn(target))
        {
            File.Delete(file);
        }

        var run = Path.Combine(Directory.CreateDirectory(target).FullName, Run);
        if (Directory.Exists(run))
        {
            Directory.Delete(run, recursive: true);
        }

        foreach (var file in FilesIn(source))
        {
            var moved = new FileInfo(Path.Combine(target, Path.GetRelativePath(source, file)));
            moved.Directory!.Create();
            File.Move(file, moved.FullName);
        }

        if (Directory.Exists(Path.Combine(source, Run)))
        {
            Directory.Move(Path.Combine(source, Run), run);
        }

        RemoveIfEmpty(Path.Combine(source, Logs));
        RemoveIfEmpty(source);
    }

    /// <summary>Returns the path of the file.</summary>
    internal static string WriteLog(string folder, IEnumerable<ChronicleLine> lines)
    {
        var path = Path.Combine(folder, ApplicationLog);
        Directory.CreateDirectory(folder);
        File.WriteAllLines(path, lines.Select(line => ReportText.Printable($"{line}")));
        return path;
    }

    private static string[] FilesIn(string folder) =>
        [.. new[] { Data, JUnit, Page, History }.Select(name => Path.Combine(folder, name)).Where(File.Exists), .. LogsIn(folder)];

    private static string[] LogsIn(string folder)
    {
        var logs = Path.Combine(folder, Logs);
        return Directory.Exists(logs) ? Directory.GetFiles(logs, "*.log") : [];
    }

    private static void RemoveIfEmpty(string folder)
    {
        if (Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
        {
            Directory.Delete(folder);
        }
    }
}
