using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Swarm.Chaos;
using Swarm.Chaos.Access;
using Swarm.Chaos.OwnTests;
using Swarm.Commands.Labs;
using Swarm.Lab;

namespace Swarm.Commands.Chaos;

/// <summary>
/// `swarm chaos fault`: applies a fault while another program runs. A second process holds the fault until its input ends. It has its
/// own session and is no child of the first, so it undoes the fault however that one is killed.
/// </summary>
internal sealed class FaultCommand(Cli cli)
{
    /// <summary>The exit statuses of `docker run` and env(1) for their own failure, and for a program that does not start.</summary>
    private const int Failed = 125,
        NotFound = 127;

    /// <summary>The holder's last line after success. Its exit status is lost with its parent.</summary>
    private const string Ended = "ended";

    private readonly LabContext _labs = new(cli, LabHost.Default(cli.Time));
    private readonly Argument<string> _kind = new("KIND") { Description = "Kind of the fault, such as pause, slow, kill or isolate" };
    private readonly Argument<string> _target = new("TARGET")
    {
        Description = "A service, or a target such as 'task of db' or 'node of db'",
    };
    private readonly Argument<string[]> _keys = new("KEY=VALUE")
    {
        Description = "Further keys of the fault, such as delay=200ms",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<bool> _holder = new("--holder") { Hidden = true };

    public Command Build()
    {
        var program = new TrailingCommand(
            _keys,
            "Program to run. Without one, the fault is printed, and lasts until the input ends",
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

    private static Dictionary<string, string> Pairs(IEnumerable<string> words)
    {
        var pairs = new Dictionary<string, string>();
        foreach (var word in words)
        {
            if (word.Split('=', 2) is not [var key, var value] || !pairs.TryAdd(key, value))
            {
                throw new CommandException($"'{word}' must be a new KEY=VALUE: a program follows '--'", Cli.UsageError);
            }
        }

        return pairs;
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

    private async Task<int> RunAsync(ParseResult parsed, TrailingCommand trailing, CancellationToken cancellation)
    {
        var (keys, program) = trailing.Read(parsed);
        string[] lab = parsed.GetValue(_labs.Name) is { } name ? [_labs.Name.Name, name] : [];
        string[] fault = [parsed.GetRequiredValue(_kind), parsed.GetRequiredValue(_target), .. keys];
        using var holder = Start(
            new ProcessStartInfo("setsid", ["--fork", Environment.ProcessPath!, "chaos", "fault", _holder.Name, .. lab, .. fault])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        );
        var status = Failed;
        try
        {
            if (await holder.StandardOutput.ReadLineAsync(CancellationToken.None) is { } what)
            {
                cancellation.ThrowIfCancellationRequested();
                status = await RunProgramAsync(what, program, cancellation);
            }
        }
        finally
        {
            holder.StandardInput.Close();
            var rest = await holder.StandardOutput.ReadToEndAsync(CancellationToken.None);
            status = rest.Split('\n').Contains(Ended) ? status : Failed;
        }

        return status;
    }

    private async Task<int> RunProgramAsync(string what, string[] program, CancellationToken cancellation)
    {
        if (program.Length == 0)
        {
            await cli.Out.WriteLineAsync(what);
            await InputEndAsync(cancellation);
            return 0;
        }

        await cli.Error.WriteLineAsync(what);
        using var process = Start(new ProcessStartInfo(program[0], program[1..]));
        await using var ending = cancellation.Register(() => Linux.ChildProcess.Signal(process.Id, Linux.Signal.Terminate));
        await process.WaitForExitAsync(CancellationToken.None);
        return process.ExitCode;
    }

    private async Task<int> HoldAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var keys = Pairs(parsed.GetValue(_keys) ?? []);
        Linux.CreationMask.Reset();
        await _labs.BecomeRootAsync("swarm chaos fault", cancellation);
        using var cluster = new ClusterAccess(_labs.Open(parsed), cli.Time);
        var fault = new RequestedFault(cluster, parsed.GetRequiredValue(_kind), parsed.GetRequiredValue(_target), keys);
        try
        {
            if (await fault.HoldAsync(cli.Out.WriteLine, InputEndAsync(cancellation), new SeededRandom(1)) is { } unfelt)
            {
                await cli.Error.WriteLineAsync($"the fault had no effect: {unfelt}");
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
