using System.Net.Sockets;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Compose;
using Swarm.Images;
using Swarm.Model.Templates;

namespace Swarm.Cli.Sessions;

/// <summary>Describes expected failures in one line each.</summary>
public static class Failures
{
    private const int Interrupted = 130;

    /// <summary>EEXIST (errno(3)), which .NET stores unchanged in HResult.</summary>
    private const int FileExists = 17;

    /// <summary>Exit status of a command that the daemon refused or that could not reach it.</summary>
    private const int Failed = 1;

    /// <summary>Returns `null` for unexpected exceptions, which must not be hidden.</summary>
    public static string? Describe(Exception error, Session session) =>
        error switch
        {
            EngineClientException refused => "Error response from daemon: " + refused.Message.TrimEnd(),
            EngineUnreachableException unreachable => Unreachable(unreachable, session),
            TemplateException { IsExecution: true } template => "failed to execute template: " + template.Message,
            TemplateException template => "template parsing error: " + template.Message,
            IOException or UnauthorizedAccessException => OfFile(error),
            ArgumentException { ParamName: "path" or "fileName" } => "the name of a file is empty or invalid",
            CommandException or ComposeException or EngineException or FormatException => error.Message,
            JsonException => $"the engine's answer is not the JSON that this client expects: {error.Message}",
            HttpRequestException or InvalidDataException => error.Message,
            _ => null,
        };

    /// <summary>Describes an exception that <see cref="Describe"/> does not know, which is a fault of this program.</summary>
    public static string Internal(Exception error, bool withStack) =>
        withStack
            ? $"internal error: {error}"
            : $"internal error: {error.GetType().Name}: {error.Message.ReplaceLineEndings(" ")} (--debug prints the stack trace)";

    public static int StatusOf(Exception error) =>
        error switch
        {
            CommandException command => command.Status,
            TemplateException { IsExecution: false } => 64,
            OperationCanceledException => Interrupted,
            _ => Failed,
        };

    /// <summary>Describes a failed access to a file in the words of Go.</summary>
    public static string OfFile(Exception error) =>
        error switch
        {
            FileNotFoundException { FileName: { } file } => $"open {file}: no such file or directory",
            DirectoryNotFoundException => $"open {PathIn(error)}: no such file or directory",
            UnauthorizedAccessException => $"open {PathIn(error)}: permission denied",
            IOException { InnerException: UnauthorizedAccessException denied } => OfFile(denied),
            IOException { HResult: FileExists } => $"open {PathIn(error)}: file exists",
            _ => error.Message,
        };

    /// <summary>Returns the path that .NET's messages have in quotation marks.</summary>
    private static string PathIn(Exception error) => error.Message.Split('\'') is [_, var path, ..] ? path : error.Message;

    private static string Unreachable(EngineUnreachableException error, Session session)
    {
        if (!session.IsDocker)
        {
            return Explain(error, session.AdviseUnreachable) ?? error.Message;
        }

        // Scripts look for Docker's sentence, so the advice only follows it.
        var usual = $"Cannot connect to the Docker daemon at {error.Endpoint}. Is the docker daemon running?";
        return Explain(error, static _ => null) ?? $"{usual} {session.AdviseUnreachable(error.Endpoint.Text)}".TrimEnd();
    }

    /// <summary>Returns why no daemon answers, or what to do about it. Returns `null` if neither is known.</summary>
    public static string? Explain(EngineUnreachableException error, Func<string, string?> advise)
    {
        for (var cause = error.InnerException; cause is not null; cause = cause.InnerException)
        {
            if (cause is SocketException { SocketErrorCode: SocketError.AccessDenied })
            {
                return $"permission denied while trying to connect to the daemon socket at {error.Endpoint}: "
                    + "run the command as root, or add your user to the socket's group";
            }

            if (cause is CommandException command)
            {
                return command.Message;
            }
        }

        return advise(error.Endpoint.Text) is { } advice ? $"Cannot connect to the Swarm daemon at {error.Endpoint}. {advice}" : null;
    }
}
