using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Operations.Ui;

namespace Swarm.Manager.Tests.Operations.Ui;

public sealed class UiTokenTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly UiTokens _tokens;

    public UiTokenTests() => _tokens = new UiTokens([1], _time);

    [Fact]
    public void Code_and_session_expire()
    {
        var (code, session) = (_tokens.NewCode(), _tokens.NewSession());
        Assert.True(_tokens.IsCode(code));
        _time.Advance(UiTokens.CodeLifetime);
        Assert.False(_tokens.IsCode(code));
        Assert.Equal(UiTokens.SessionLifetime - UiTokens.CodeLifetime, _tokens.ReadSession(session)?.Expires - _time.GetUtcNow());
    }

    [Fact]
    public void Token_is_valid_only_for_its_purpose_and_key()
    {
        Assert.False(_tokens.IsCode(_tokens.NewSession()));
        Assert.Null(_tokens.ReadSession(_tokens.NewCode()));
        var other = new UiTokens([2], _time);
        Assert.False(other.IsCode(_tokens.NewCode()));
        Assert.NotEqual(_tokens.Home, other.Home);
    }

    [Fact]
    public void Changed_or_malformed_code_is_refused()
    {
        var code = _tokens.NewCode();
        var changed = code.Select((letter, at) => $"{code[..at]}{(letter == 'A' ? 'B' : 'A')}{code[(at + 1)..]}");
        Assert.All([.. changed, null, "", "%", code[1..], code + "AAAA"], one => Assert.False(_tokens.IsCode(one)));
    }
}
