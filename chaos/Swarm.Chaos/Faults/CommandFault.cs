using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Lab;

namespace Swarm.Chaos.Faults;

/// <summary>Runs a command of the scenario, and another one that undoes it.</summary>
internal sealed class CommandFault : IFault
{
    public const string Name = "command";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    public string Kind => Name;
    public IReadOnlyList<string> Targets => [];
    public bool Lasts => true;
    public FaultOptions Options => FaultOptions.Command;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        var (shell, spec) = (context.Shell!, context.Spec);
        try
        {
            await shell.OutputAsync(spec.Command!, Limit, cancellation);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException && cancellation.IsCancellationRequested)
        {
            // The command may have done a part of its work, so it is undone like one that has ended.
        }

        return new Injection($"ran {spec.Command}", spec.Undo is { } undo ? token => shell.OutputAsync(undo, Limit, token) : null)
        {
            OutlivesLab = true,
        };
    }
}

/// <summary>Runs the commands in the containers of the target.</summary>
public sealed class TaskCommandFault : TaskFault
{
    /// <summary>The exit status of a command that has ended its own container: 128 plus SIGKILL.</summary>
    private const int Killed = 137;

    public override string Kind => CommandFault.Name;
    public override FaultOptions Options => FaultOptions.Command;
    internal override bool AddsUp => true;

    /// <summary>Only its author knows whether the command may run again, for example one that ends the container.</summary>
    internal override Linux.HoldStage? Stage(FaultSpec spec) => null;

    protected override string Describe(FaultSpec spec) => $"ran {spec.Command}";

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        await RunAsync(container, spec.Command!, cancellation);
        return token => spec.Undo is { } undo ? RunAsync(container, undo, token) : Task.CompletedTask;
    }

    private static async Task RunAsync(ContainerAccess container, CommandSpec command, CancellationToken cancellation)
    {
        var (status, output) = await container
            .ExecAsync(command.Arguments, cancellation)
            .WaitAsync(RequestLimit, container.Time, cancellation);
        if (status is not (0 or Killed))
        {
            throw new LabException(CommandQuestion.Failure(status, output));
        }
    }
}
