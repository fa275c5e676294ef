using System.Text;
using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

public sealed class LoginTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-login-");

    private string Configuration => Path.Combine(_folder.FullName, "config.json");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("registry.example:5000")]
    [InlineData("https://registry.example:5000/v2/")]
    public async Task Stored_credentials_are_reused(string server)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, """{"Status":"Login Succeeded"}""");
        await LoginAsync(engine, "-u", "anna", "-p", "secret", "registry.example:5000");
        var again = await LoginAsync(engine, server);
        Assert.Equal((0, "Login Succeeded\n"), (again.Status, again.Output));
        Assert.Equal("""{"username":"anna","password":"secret","serveraddress":"registry.example:5000"}""", engine.Requests[^1].Body);
    }

    [Fact]
    public async Task Rejected_credentials_are_not_stored_and_need_a_terminal_to_replace_them()
    {
        File.WriteAllText(Configuration, "{\"auths\":{\"registry.example\":{\"auth\":\"" + Encode("anna:old") + "\"}}}");
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            context.Response.StatusCode = 401;
            return context.Response.WriteAsync("""{"message":"unauthorized"}""");
        });
        var stored = await LoginAsync(engine, "registry.example");
        Assert.Equal(1, stored.Status);
        Assert.EndsWith(
            "Stored credentials invalid or expired\nError: Cannot perform an interactive login from a non TTY device\n",
            stored.Error,
            StringComparison.Ordinal
        );
        Assert.Equal(1, (await LoginAsync(engine, "-u", "anna", "-p", "new", "registry.example")).Status);
        Assert.Contains(Encode("anna:old"), File.ReadAllText(Configuration), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-u anna -p x --password-stdin", "conflicting options: cannot specify both --password and --password-stdin\n")]
    [InlineData("--password-stdin", "the --password-stdin option requires --username to be set\n")]
    [InlineData("-u= -p x", "username is empty\n")]
    [InlineData("-u anna -p=", "password is empty\n")]
    [InlineData("-u anna --password-stdin", "Error: Cannot perform an interactive login from a non TTY device\n")]
    public async Task Incomplete_flags_are_rejected_with_a_reason(string flags, string message)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "{}");
        var run = await LoginAsync(engine, flags.Split(' '));
        Assert.Equal((1, message), (run.Status, run.Error));
        Assert.Empty(engine.Requests);
    }

    [Fact]
    public async Task Logout_without_credentials_writes_no_configuration()
    {
        var run = await ClientRun.OfAsync("docker", ["--config", _folder.FullName, "logout", "registry.example"]);
        Assert.Equal("Removing login credentials for registry.example\n", run.Output);
        Assert.False(File.Exists(Configuration));
    }

    private static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private Task<ClientRun> LoginAsync(FakeEngine engine, params string[] words) =>
        ClientRun.OfAsync("docker", ["--config", _folder.FullName, "-H", engine.Client.Endpoint.Text, "login", .. words]);
}
