namespace Swarm.Images.Dockerfiles;

/// <summary>
/// Bounds the time and the memory of one evaluation of a Dockerfile, apart from the commands that it runs and the files that it
/// copies. Stages spend it concurrently. All methods throw an <see cref="EngineException"/> (400) that names the limit.
/// </summary>
/// <param name="subject">What the message calls the input.</param>
/// <param name="maxSteps">A step handles one character.</param>
public sealed class DockerfileBudget(string subject = "the Dockerfile", long maxSteps = 100_000_000)
{
    /// <summary>Characters that variables insert, and that instructions add to the configuration.</summary>
    private const int MaxText = 10 << 20;

    /// <summary>Making, copying or hashing an entry of a collection takes about as long as this many characters.</summary>
    private const int StepsOfEntry = 40;

    private long _steps;
    private long _text;

    public void Step(long count)
    {
        if (Interlocked.Add(ref _steps, count) > maxSteps)
        {
            throw EngineException.BadRequest($"{subject} is too complex: it exceeds the limit of {maxSteps} steps");
        }
    }

    public void Entries(long count) => Step(count * StepsOfEntry);

    public void Keep(long characters)
    {
        if (Interlocked.Add(ref _text, characters) > MaxText)
        {
            throw EngineException.BadRequest($"{subject} is too large: it exceeds the limit of {MaxText} characters after expansion");
        }
    }
}
