using System.CommandLine;
using Swarm.Api.Client;
using Swarm.Compose;
using Swarm.Images;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands;

/// <summary>Context shared by all commands: output, clock and the engine to connect to.</summary>
/// <param name="connect">Connects to the address of --host, or, without one, to the engine that docker's commands use.</param>
public sealed class CliContext(TextWriter output, TextWriter error, TimeProvider time, Func<string?, EngineClient>? connect = null)
{
    /// <summary>Docker's exit status for an invalid command line.</summary>
    public const int UsageError = 125;

    /// <summary>Docker's exit status for an unknown command.</summary>
    public const int UnknownCommand = 1;
    private const int Failure = 1;

    /// <summary>128 + SIGINT, as shells report it.</summary>
    private const int Interrupted = 130;

    public TextWriter Out { get; } = new PrintableWriter(output);
    public TextWriter Error { get; } = new PrintableWriter(error, masksPasswords: true);
    public TimeProvider Time { get; } = time;

    /// <summary>Recognizes further exceptions whose message is meant for the user, such as those of labs.</summary>
    public Predicate<Exception> IsExpected { get; init; } = _ => false;

    /// <summary>Returns a sentence of advice for an address at which no daemon answers, or <c>null</c>.</summary>
    public Func<string, string?> AdviseUnreachable { get; init; } = static _ => null;

    /// <summary>Repeatable because the daemon listens on several addresses. Clients use the last one.</summary>
    public Option<string[]> Host { get; } =
        new("--host", "-H")
        {
            Description =
                "Engine to connect to: unix:///path, tcp://host:port or ssh://user@host "
                + $"(default: DOCKER_HOST, the current context, or {EngineEndpoint.Default})",
            Recursive = true,
            HelpName = "host",
        };

    /// <summary>Whether --host or --context stands before the command's name.</summary>
    public bool IsEngineNamedFirst { get; init; }

    /// <summary>Returns the address of the engine that the command line names, or <c>null</c> if it names none.</summary>
    public string? NamedEngine(ParseResult parsed)
    {
        using var engine = IsEngineNamedFirst || parsed.GetValue(Host) is [_, ..] ? Connect(parsed) : null;
        return engine?.Endpoint.Text;
    }

    /// <summary>Makes a command that uses no engine refuse the flags that name one.</summary>
    public Command WithoutEngine(Command command)
    {
        command.Validators.Add(result =>
        {
            if (IsEngineNamedFirst || result.GetResult(Host) is not null)
            {
                result.AddError("this command uses no engine, so it takes neither --host nor --context");
            }
        });
        return command;
    }

    public EngineClient Connect(ParseResult parsed) => Connect(parsed.GetValue(Host)?.LastOrDefault());

    /// <param name="host">An address of --host. `null` for the engine that docker's commands use.</param>
    public EngineClient Connect(string? host) => connect?.Invoke(host) ?? new EngineClient(EngineEndpoint.Resolve(host));

    /// <summary>Sets the action of a command that connects to an engine.</summary>
    public Command OnEngine(Command command, Func<ParseResult, EngineClient, CancellationToken, Task<int>> action) =>
        Local(command, async (parsed, cancellation) =>
        {
            using var client = Connect(parsed);
            return await action(parsed, client, cancellation);
        });

    /// <inheritdoc cref="OnEngine(Command, Func{ParseResult, EngineClient, CancellationToken, Task{int}})"/>
    public Command OnEngine(Command command, Func<ParseResult, EngineClient, CancellationToken, Task> action) =>
        OnEngine(command, async (parsed, client, cancellation) =>
        {
            await action(parsed, client, cancellation);
            return 0;
        });

    /// <summary>
    /// Sets the action of a command that needs no engine. An expected failure is printed as one line and sets the exit status.
    /// </summary>
    public Command Local(Command command, Func<ParseResult, CancellationToken, Task<int>> action)
    {
        command.SetAction(
            async (parsed, cancellation) =>
            {
                try
                {
                    return await action(parsed, cancellation);
                }
                catch (EngineClientException e)
                {
                    await Error.WriteLineAsync("Error response from daemon: " + e.Message);
                    return Failure;
                }
                catch (CommandException e)
                {
                    await Error.WriteLineAsync(e.Message);
                    return e.Status;
                }
                catch (EngineUnreachableException e)
                {
                    await Error.WriteLineAsync(Failures.Explain(e, AdviseUnreachable) ?? e.Message);
                    return Failure;
                }
                catch (Exception e) when (e is FormatException or EngineException or ComposeException || IsExpected(e))
                {
                    await Error.WriteLineAsync(e.Message);
                    return e is FormatException or EngineException ? UsageError : Failure;
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    await Error.WriteLineAsync(Failures.OfFile(e));
                    return Failure;
                }
                catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
                {
                    return Interrupted;
                }
            }
        );
        return command;
    }

    /// <summary>
    /// Runs the action for each name, as `docker node rm a b` does: prints the errors, continues, and returns 1 if any
    /// failed.
    /// </summary>
    public async Task<int> ForEachAsync(IEnumerable<string> names, Func<string, Task> action)
    {
        var failed = false;
        foreach (var name in names)
        {
            try
            {
                await action(name);
            }
            catch (EngineClientException e)
            {
                failed = true;
                await Error.WriteLineAsync("Error response from daemon: " + e.Message);
            }
            catch (ComposeException e)
            {
                failed = true;
                await Error.WriteLineAsync(e.Message);
            }
        }

        return failed ? Failure : 0;
    }
}
