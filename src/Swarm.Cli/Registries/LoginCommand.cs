using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Images;

namespace Swarm.Cli.Registries;

/// <summary>`docker login`: the engine checks the credentials, then the client stores them.</summary>
internal static class LoginCommand
{
    /// <summary>Docker Hub's key in the configuration of docker's client.</summary>
    public const string Hub = "https://index.docker.io/v1/";

    private const string HubHint = """
        Log in to Docker Hub with your user name and a personal access token from https://app.docker.com/settings.

        """;

    public static Command Create()
    {
        var flags = new FlagSet();
        var password = flags.Text("password", 'p', "Password or personal access token");
        var passwordInput = flags.Switch("password-stdin", null, "Read the password from the standard input");
        var username = flags.Text("username", 'u', "User name");
        return new Command("[SERVER]", "Log in to a registry", flags, ArgumentCount.Between(0, 1), async call =>
        {
            if (password.IsSet && passwordInput.Value)
            {
                throw new CommandException("conflicting options: cannot specify both --password and --password-stdin");
            }

            if (passwordInput.Value && !username.IsSet)
            {
                throw new CommandException("the --password-stdin option requires --username to be set");
            }

            if (username.IsSet && username.Value.Length == 0)
            {
                throw new CommandException("username is empty");
            }

            if (password.IsSet && password.Value.Length == 0)
            {
                throw new CommandException("password is empty");
            }

            if (password.IsSet)
            {
                await call.Session.Error.WriteLineAsync("WARNING! Using --password via the CLI is insecure. Use --password-stdin.");
            }

            var server = ServerOf(call.Arguments);
            var knownUser = username.Value;
            if (!username.IsSet && !password.IsSet && Stored(call.Session, server) is { } stored)
            {
                if (await TryStoredAsync(call, stored))
                {
                    return 0;
                }

                knownUser = stored.User;
            }

            var secret = passwordInput.Value ? await ReadAllAsync(call) : password.Value;
            var login = await CompleteAsync(call, new Login(server, knownUser, secret), asksForUser: !username.IsSet);
            var answer = await CheckAsync(call, login);
            await CredentialStorage.KeepAsync(call.Session, login, answer.IdentityToken ?? "", call.Cancellation);
            await call.Session.Out.WriteLineAsync(answer.Status);
            return 0;
        });
    }

    public static string ServerOf(IReadOnlyList<string> arguments) =>
        arguments.Count == 0 || arguments[0] is "docker.io" or "index.docker.io" or "registry-1.docker.io"
            ? Hub
            : arguments[0].Replace("https://", "", StringComparison.Ordinal).Replace("http://", "", StringComparison.Ordinal).Split('/')[0];

    /// <summary>Returns the stored user name and password of a registry, or `null` if one of them is missing.</summary>
    private static Login? Stored(Session session, string server)
    {
        // Credentials are found by the name of an image.
        if (session.Configuration.Credentials.For(server == Hub ? "image" : server + "/image") is not { } encoded)
        {
            return null;
        }

        var stored = JsonSerializer.Deserialize(Base64Url.DecodeFromChars(encoded), ClientJson.Of<AuthRequest>())!;
        var login = new Login(server, stored.Username ?? "", stored.Password ?? "");
        return login.User.Length > 0 && login.Password.Length > 0 ? login : null;
    }

    private static async Task<bool> TryStoredAsync(Invocation call, Login stored)
    {
        var error = call.Session.Error;
        await error.WriteLineAsync(
            $"Authenticating with existing credentials... [Username: {stored.User}]\n\n"
                + $" Info -> To login with a different account, run '{call.Session.Program} logout' followed by "
                + $"'{call.Session.Program} login'\n\n"
        );
        try
        {
            await call.Session.Out.WriteLineAsync((await CheckAsync(call, stored)).Status);
            return true;
        }
        catch (EngineClientException e)
        {
            await error.WriteLineAsync(
                e.Status == HttpStatusCode.Unauthorized
                    ? "Stored credentials invalid or expired"
                    : $"Login did not succeed, error: {Failures.Describe(e, call.Session)}"
            );
            return false;
        }
    }

    private static Task<AuthResponse> CheckAsync(Invocation call, Login login) =>
        call.Session.Engine.LogInAsync(
            new AuthRequest
            {
                Username = login.User,
                Password = login.Password,
                ServerAddress = login.Server,
            },
            call.Cancellation
        );

    /// <summary>Asks for what is missing.</summary>
    /// <param name="asksForUser">Whether the user name is only a suggestion.</param>
    private static async Task<Login> CompleteAsync(Invocation call, Login login, bool asksForUser)
    {
        var session = call.Session;
        if ((asksForUser || login.Password.Length == 0) && session.Streams.InputTerminal is null)
        {
            throw new CommandException("Error: Cannot perform an interactive login from a non TTY device");
        }

        if (asksForUser)
        {
            if (login.Server == Hub)
            {
                await session.Out.WriteLineAsync(HubHint);
            }

            var question = login.User.Length > 0 ? $"Username ({login.User}): " : "Username: ";
            var answer = await session.AskAsync(question, call.Cancellation);
            login = login with { User = answer.Length > 0 ? answer : login.User };
        }

        if (login.User.Length == 0)
        {
            throw new CommandException("Error: Non-null Username Required");
        }

        if (login.Password.Length == 0)
        {
            login = login with { Password = await session.AskAsync("Password: ", call.Cancellation, isHidden: true) };
        }

        return login.Password.Length > 0 ? login : throw new CommandException("Error: Password Required");
    }

    private static async Task<string> ReadAllAsync(Invocation call)
    {
        using var content = new MemoryStream();
        await call.Session.Streams.Input.CopyToAsync(content, call.Cancellation);
        return Encoding.UTF8.GetString(content.ToArray()).TrimEnd('\n').TrimEnd('\r');
    }
}
