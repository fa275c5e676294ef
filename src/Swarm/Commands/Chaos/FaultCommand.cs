using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Swarm.Chaos;
using Swarm.Chaos.OwnTests;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Labs;
using Swarm.Lab;

namespace Swarm.Commands.Chaos;

/// <summary>
/// `swarm chaos fault`: applies a fault while another program runs. A second process holds the fault until its input ends. It has its
/// own session and is no child of the first, so it undoes the fault however that one is killed.
/// </summary>
internal sealed class FaultCommand(CliContext cli)
{
    /// <summary>The exit statuses of `docker run` and env(1) for their own failure, and for a program that does not start.</summary>
    private const int Failed = 125,
        NotFound = 127;

    /// <summary>The holder's last line after success. Its exit status is lost with its parent.</summary>
    private const string Ended = "ended";

    /// <summary>The holder's first word. It says whether the fault does anything if it ends at once.</summary>
    private const string Event = "event",
        State = "state";

    /// <summary>The time in which an input that is readable at the start shows whether it has ended.</summary>
    private static readonly TimeSpan ReadTime = TimeSpan.FromMilliseconds(100);

    private readonly LabContext _labs = new(cli, LabHost.Default(cli.Time));
    private readonly Argument<string> _kind = new("KIND") { Description = "Kind of the fault, such as pause, slow, kill or isolate" };
    private readonly Argument<string> _target = new("TARGET")
    {
        Description = "A service, or a target such as 'task of db' or 'node of db'",
    };
    private readonly Argument<string[]> _keys = new("KEY=VALUE")
    {
        Description = "Further keys of the fault, such as delay=200ms or for=30s",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<bool> _holder = new("--holder") { Hidden = true };

    public Command Build()
    {
        var program = new TrailingCommand(
            _keys,
            "Program to run. Without one, the fault is printed, and lasts for its duration or until the input ends",
            isRequired: false
        );
        var command = new Command("fault", "Apply a fault to a service of a running lab while a program runs")
        {
            _kind,
            _target,
            _keys,
            program.Argument,
            _labs.Name,
            _holder,
        };
        return cli.Local(command, (parsed, cancellation) =>
            parsed.GetValue(_holder) ? HoldAsync(parsed, cancellation) : RunAsync(parsed, program, cancellation)
        );
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"cannot start {start.FileName}: {new Win32Exception(e.NativeErrorCode).Message}", NotFound);
        }
    }

    /// <summary>Completes when the standard input has ended, or after a signal.</summary>
    private static async Task InputEndAsync(CancellationToken cancellation) =>
        await Task.Run(() => Console.OpenStandardInput().CopyTo(Stream.Null), CancellationToken.None)
            .WaitAsync(cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private FaultRequest Request(ParseResult parsed, IEnumerable<string> keys)
    {
        try
        {
            return FaultRequest.Parse(parsed.GetRequiredValue(_kind), parsed.GetRequiredValue(_target), keys);
        }
        catch (RunException e)
        {
            throw new CommandException($"{e.Message}: a program follows '--'", CliContext.UsageError);
        }
    }

    private async Task<int> RunAsync(ParseResult parsed, TrailingCommand trailing, CancellationToken cancellation)
    {
        var (keys, program) = trailing.Read(parsed);
        var request = Request(parsed, keys);
        var inputEnd = program.Length == 0 && request.Length is null ? InputEndAsync(cancellation) : null;
        string[] lab = parsed.GetValue(_labs.Name) is { } name ? [_labs.Name.Name, name] : [];
        string[] engine = cli.NamedEngine(parsed) is { } host ? [cli.Host.Name, host] : [];
        if (inputEnd is not null && Linux.FileDescriptors.WaitUntilReadable(0, milliseconds: 0))
        {
            await Task.WhenAny(inputEnd, Task.Delay(ReadTime, cli.Time, CancellationToken.None));
        }

        string[] once = inputEnd is { IsCompleted: true } ? ["for=0s"] : [];
        string[] fault = [request.Kind, request.Target, .. keys, .. once];
        using var holder = Start(
            new ProcessStartInfo(
                "setsid",
                ["--fork", Environment.ProcessPath!, "chaos", "fault", _holder.Name, .. lab, .. engine, .. fault]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        );
        var began = await holder.StandardOutput.ReadLineAsync(CancellationToken.None);
        var rest = holder.StandardOutput.ReadToEndAsync(CancellationToken.None);
        var status = Failed;
        try
        {
            cancellation.ThrowIfCancellationRequested();
            if (began?.Split(' ', 2) is [var sort, var what])
            {
                status = await LastAsync(what, isEvent: sort == Event, program, inputEnd, rest, cancellation);
            }
        }
        finally
        {
            holder.StandardInput.Close();
            status = (await rest).Split('\n').Contains(Ended) ? status : Failed;
        }

        return status;
    }

    /// <summary>Waits for the program, or else for the end of the input, or else for the holder, which then has a duration.</summary>
    private async Task<int> LastAsync(
        string what,
        bool isEvent,
        string[] program,
        Task? inputEnd,
        Task held,
        CancellationToken cancellation
    )
    {
        if (program.Length > 0)
        {
            await cli.Error.WriteLineAsync(what);
            using var process = Start(new ProcessStartInfo(program[0], program[1..]));
            await using var ending = cancellation.Register(() => Linux.ChildProcess.Signal(process.Id, Linux.Signal.Terminate));
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode;
        }

        if (inputEnd is { IsCompleted: true })
        {
            const string advice = "the input has already ended, as in the background of a script: add for=30s, or a program after '--'";
            await cli.Error.WriteLineAsync(
                isEvent ? $"the fault happens only once, because {advice}" : $"the fault cannot last, because {advice}"
            );
            if (!isEvent)
            {
                return Failed;
            }
        }

        await cli.Out.WriteLineAsync(what);
        await Task.WhenAny(inputEnd ?? Task.Delay(Timeout.InfiniteTimeSpan, cli.Time, cancellation), held);
        return 0;
    }

    private async Task<int> HoldAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var request = Request(parsed, parsed.GetValue(_keys) ?? []);
        Linux.CreationMask.Reset();
        await _labs.BecomeRootAsync("swarm chaos fault", cancellation);
        try
        {
            var fault = await LabFault.StartAsync(_labs.Open(parsed), request);
            await using (fault)
            {
                await cli.Out.WriteLineAsync($"{(fault.Lasts ? State : Event)} {fault.Description}");
                await Task.WhenAny(InputEndAsync(cancellation), fault.Held);
            }

            if (fault.Unfelt is { } reason)
            {
                await cli.Error.WriteLineAsync($"the fault had no effect: {reason}");
            }

            if (fault.Untouched is { } traffic)
            {
                await cli.Error.WriteLineAsync(traffic);
            }
        }
        catch (Exception e) when (e is RunException or TimeoutException)
        {
            throw new CommandException(e.Message, Failed);
        }

        await cli.Out.WriteLineAsync(Ended);
        return 0;
    }
}
