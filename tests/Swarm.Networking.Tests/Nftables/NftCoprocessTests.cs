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
    public async Task Refused_change_reports_nfts_message(string change, string words)
    {
        await _nft.ApplyAsync("add table ip swnet", default);
        Assert.Contains(words, (await Assert.ThrowsAsync<NftException>(() => _nft.ApplyAsync(change, default))).Message);
    }

    [Fact]
    public async Task Transaction_is_atomic()
    {
        await Assert.ThrowsAsync<NftException>(() => _nft.ApplyAsync("add table ip swnet; add rule ip swnet nowhere accept", default));
        Assert.Equal("", List("tables"));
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

    private string List(params string[] what)
    {
        using var process = _ns.Start(new ProcessStartInfo("nft", ["list", .. what]) { RedirectStandardOutput = true });
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return text.Trim().Replace('\n', ' ');
    }
}
