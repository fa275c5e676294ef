using Swarm.Builder.Checks;
using Swarm.Builder.Mounts;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>
/// The session of a BuildKit client. It receives the progress of all steps, including those of parallel stages, and
/// provides secrets and SSH agents.
/// </summary>
public interface IBuildSession : IClientCredentials
{
    ValueTask StepStartedAsync(BuildStep step);

    ValueTask StepOutputAsync(BuildStep step, bool isError, ReadOnlyMemory<byte> text);

    /// <summary>Reports a lint warning.</summary>
    ValueTask WarnAsync(BuildWarning warning);

    void Pulled(BuildStep step, PullProgress progress);

    /// <param name="cached">The result was cached.</param>
    /// <param name="failure"><c>null</c> if the step succeeded.</param>
    ValueTask StepEndedAsync(BuildStep step, bool cached, Exception? failure);

    /// <summary>Runs a step and reports its start and end.</summary>
    /// <param name="isCached">Called after success; returns whether the result was cached.</param>
    async Task RunStepAsync(BuildStep step, Func<Task> work, Func<bool> isCached)
    {
        await StepStartedAsync(step);
        try
        {
            await work();
        }
        catch (Exception e)
        {
            await StepEndedAsync(step, cached: false, e);
            throw;
        }

        await StepEndedAsync(step, isCached(), failure: null);
    }
}

/// <summary>A build step that changes files or resolves the base of a stage.</summary>
/// <param name="Stage">Index of the stage, starting at 0.</param>
/// <param name="Number">Number of the step in its stage, starting at 1.</param>
/// <param name="Line">First line in the Dockerfile, starting at 1; 0 if there is none.</param>
/// <param name="LastLine">Last line in the Dockerfile.</param>
/// <param name="Title">Title for display.</param>
public sealed record BuildStep(int Stage, int Number, int Line, int LastLine, string Title);
