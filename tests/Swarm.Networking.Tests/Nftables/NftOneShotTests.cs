using System.Diagnostics;
using Swarm.Linux;
using Swarm.Networking.Nftables;

namespace Swarm.Networking.Tests.Nftables;

public sealed class NftOneShotTests : IDisposable
{
    private readonly Namespaces _namespaces = new();
    private readonly NetworkNamespace _ns;

    public NftOneShotTests() => _ns = _namespaces.Add("host");

    public void Dispose() => _namespaces.Dispose();

    [Fact]
    public async Task Change_is_applied_when_the_call_returns()
    {
        await ApplyAsync("add table ip swnet");
        Assert.Equal("table ip swnet", List("tables"));
        await ApplyAsync("delete table ip swnet");
        Assert.Equal("", List("tables"));
    }

    [Theory]
    [InlineData("add rule ip swnet nowhere accept", "No such file or directory")]
    [InlineData("this is not nft", "syntax error")]
    [InlineData("list table ip nosuch", "No such file or directory")]
    public async Task Refused_change_reports_nfts_message(string change, string words)
    {
        await ApplyAsync("add table ip swnet");
        Assert.Contains(words, (await Assert.ThrowsAsync<NftException>(() => ApplyAsync(change))).Message);
    }

    [Fact]
    public async Task Transaction_is_atomic()
    {
        await Assert.ThrowsAsync<NftException>(() => ApplyAsync("add table ip swnet; add rule ip swnet nowhere accept"));
        Assert.Equal("", List("tables"));
    }

    private Task ApplyAsync(string transaction) => NftOneShot.ApplyAsync(_ns, transaction + "\n", default);

    private string List(params string[] what)
    {
        using var process = _ns.Start(new ProcessStartInfo("nft", ["list", .. what]) { RedirectStandardOutput = true });
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return text.Trim().Replace('\n', ' ');
    }
}
