using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Tests.Stores;

public sealed class MemberSettingsTests
{
    [Theory]
    [InlineData("REDIS_PASSWORD", "--appendonly|yes|--requirepass|a b", "a b")]
    [InlineData("REDIS_PASSWORD", "-c|exec redis-server --requirepass 'a b' --port 1", "a b")]
    [InlineData("REDIS_PASSWORD", "-c|redis-server --requirepass \"${SECRET}\"", "x=y")]
    [InlineData("REDIS_PASSWORD", "--appendonly|yes", null)]
    [InlineData("POSTGRES_USER", "", "content of /user")]
    public async Task Login_is_found_in_arguments_and_files(string name, string arguments, string? value)
    {
        var settings = await MemberSettings.ReadAsync(["SECRET=x=y", "POSTGRES_USER_FILE=/user"], arguments.Split('|'), path =>
            Task.FromResult((0, $"content of {path}\n"))
        );
        Assert.Equal(value, settings.GetValueOrDefault(name));
    }
}
