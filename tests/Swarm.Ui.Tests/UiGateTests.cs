using Swarm.Manager.Operations.Ui;

namespace Swarm.Ui.Tests;

public sealed class UiGateTests
{
    private readonly PageRig _page = new();

    [Fact]
    public async Task Session_opens_the_pages_until_it_expires()
    {
        var session = _page.Tokens.NewSession();
        Assert.Equal(200, await StatusAsync(session));

        _page.Time.Advance(UiTokens.SessionLifetime + TimeSpan.FromSeconds(1));
        Assert.Equal(303, await StatusAsync(session));
    }

    [Fact]
    public async Task Login_code_is_no_session() => Assert.Equal(303, await StatusAsync(_page.Tokens.NewCode()));

    [Fact]
    public async Task Page_on_another_port_cannot_use_the_session() =>
        Assert.Equal(403, await StatusAsync(_page.Tokens.NewSession(), origin: "https://m1:8443"));

    [Fact]
    public async Task Read_only_session_does_not_pass_for_a_full_one() =>
        Assert.Equal(303, await StatusAsync(_page.Tokens.ForReaders().NewSession()));

    private async Task<int> StatusAsync(string cookie, string origin = "https://m1") =>
        (await _page.SendAsync(_page.Tokens.Home + "nodes", cookie, origin, form: null)).Status;
}
