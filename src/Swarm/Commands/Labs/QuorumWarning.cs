using Swarm.Lab.Disks;
using Swarm.Lab.Members;
using Swarm.Lab.Network;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Commands.Labs;

/// <summary>Warns before a command ends the quorum of a lab's cluster.</summary>
internal sealed class QuorumWarning(LabContext context, LabApi lab)
{
    /// <param name="nodes">Those that stop, or can no longer write.</param>
    public Task BeforeLossAsync(IEnumerable<string> nodes, CancellationToken cancellation) =>
        WarnAsync(_ => nodes, lab.Record.Cuts, cancellation);

    /// <summary>A manager returns from a restart by itself, unless it is locked then.</summary>
    public Task BeforeRestartAsync(IEnumerable<string> nodes, CancellationToken cancellation) =>
        WarnAsync(survey => nodes.Where(node => survey.AnswerOf(node).HasAutolock), lab.Record.Cuts, cancellation);

    /// <param name="cuts">Those that replace the present ones.</param>
    public Task BeforeCutsAsync(IReadOnlyCollection<Cut> cuts, CancellationToken cancellation) => WarnAsync(_ => [], cuts, cancellation);

    private async Task WarnAsync(Func<LabSurvey, IEnumerable<string>> lost, IReadOnlyCollection<Cut> cuts, CancellationToken cancellation)
    {
        var survey = await lab.AskDaemonsAsync(NodeAnswer.Glance, cancellation);
        var unwritable = survey.Answers.Where(answer => answer.IsManager && lab.Disk(answer.Name) is DiskState.Full or DiskState.Broken);
        var named = lost(survey).Select(node => survey.Lab.Node(node).Name);
        if (QuorumLoss.Of(survey, [.. named, .. unwritable.Select(answer => answer.Name)], cuts) is { } warning)
        {
            context.Progress(warning);
        }
    }
}
