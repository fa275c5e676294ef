using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Networking.Nftables;

namespace Swarm.Networking.Tests.Nftables;

public sealed class NftCoprocessTests : IAsyncLifetime
{
    private readonly Namespaces _namespaces = new();
    private readonly Swarm.Linux.NetworkNamespace _ns;
    private readonly NftCoprocess _nft;

    public NftCoprocessTests()
    {
        _ns = _namespaces.Add("host");
        _nft = new NftCoprocess(_ns, TimeProvider.System, NullLogger<NftCoprocess>.Instance);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _nft.DisposeAsync();
        _namespaces.Dispose();
    }

    [Fact]
    public async Task Change_is_applied_when_the_call_returns()
    {
        await _nft.ApplyAsync("add table ip swnet", default);
        Assert.Equal("table ip swnet", List("tables"));
        await _nft.ApplyAsync("delete table ip swnet", default);
        Assert.Equal("", List("tables"));
    }

    [Theory]
    [InlineData("add rule ip swnet nowhere accept", "No such file or directory")]
    [InlineData("this is not nft", "syntax error")]
    [InlineData("list table ip nosuch", "No such file or directory")]
    public async Task Refused_change_reports_nfts_message_and_keeps_the_process(string change, string words)
    {
        await _nft.ApplyAsync("add table ip swnet", default);
        var before = _nft.ProcessId;
        Assert.Contains(words, (await Assert.ThrowsAsync<NftException>(() => _nft.ApplyAsync(change, default))).Message);
        await _nft.ApplyAsync("add chain ip swnet later", default);
        Assert.Equal(before, _nft.ProcessId);
    }

    /// <summary>The output of nft 1.0.6 and 1.1.7 before the echo of the mark.</summary>
    [Theory]
    [InlineData("Error: syntax error, unexpected newline", "")]
    [InlineData("Error: syntax error, unexpected newline|expected any of: <string>, last", "")]
    [InlineData(
        "Error: No such file or directory|add table|    ^^^^^|Error: syntax error, unexpected newline|expected any of: <string>, last",
        "Error: No such file or directory add table ^^^^^"
    )]
    [InlineData("nft>", null)]
    public void Error_of_the_end_mark_is_ignored(string output, string? error) =>
        Assert.Equal(error, NftCoprocess.Refusal([.. output.Split('|')]));

    [Fact]
    public async Task Transaction_is_atomic()
    {
        await Assert.ThrowsAsync<NftException>(() => _nft.ApplyAsync("add table ip swnet; add rule ip swnet nowhere accept", default));
        Assert.Equal("", List("tables"));
    }

    [Fact]
    public async Task Next_change_restarts_a_killed_process()
    {
        await _nft.ApplyAsync("add table ip swnet", default);
        using (var running = Process.GetProcessById(_nft.ProcessId!.Value))
        {
            running.Kill();
            await running.WaitForExitAsync();
        }

        await Assert.ThrowsAsync<NftInterruptedException>(() => _nft.ApplyAsync("add table ip swnet2", default));
        await _nft.ApplyAsync("add table ip swnet3", default);
        Assert.Equal("table ip swnet table ip swnet3", List("tables"));
    }

    [Fact]
    public async Task Change_can_have_many_elements()
    {
        await _nft.ApplyAsync("add table ip swnet; add set ip swnet s { type inet_service; }", default);
        await _nft.ApplyAsync($"add element ip swnet s {{ {string.Join(", ", Enumerable.Range(1, 10_000))} }}", default);
        Assert.Contains("10000", List("set", "ip", "swnet", "s"));
    }

    [Fact]
    public async Task One_shot_process_applies_and_refuses_changes()
    {
        await NftOneShot.ApplyAsync(_ns, "add table ip swnet\n", default);
        Assert.Equal("table ip swnet", List("tables"));
        var error = await Assert.ThrowsAsync<NftException>(() =>
            NftOneShot.ApplyAsync(_ns, "add table ip swnet2; add rule ip swnet nowhere accept\n", default)
        );
        Assert.Contains("No such file or directory", error.Message);
        Assert.Equal("table ip swnet", List("tables"));
    }

    [Fact]
    public async Task Transaction_of_two_lines_is_refused() =>
        await Assert.ThrowsAsync<ArgumentException>(() => _nft.ApplyAsync("add table ip a\nadd table ip b", default));

    private string List(params string[] what)
    {
        using var process = _ns.Start(new ProcessStartInfo("nft", ["list", .. what]) { RedirectStandardOutput = true });
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return text.Trim().Replace('\n', ' ');
    }
}
