using System.Security.Cryptography;
using Swarm.Api.Client;
using Swarm.Chaos.Reports;
using Swarm.Lab;

namespace Swarm.Chaos.Running;

/// <summary>The options of a chaos run.</summary>
public sealed record RunOptions
{
    private const string DefaultLab = "chaos";

    public required LabHost Host { get; init; }

    /// <summary>The name of the lab that the run creates and removes. Unless it is set or the lab is kept, it gets a random end.</summary>
    public string Lab
    {
        get => OwnLab ?? DefaultLab;
        init => OwnLab = value;
    }

    /// <summary>The swarm executable that the nodes run.</summary>
    public required string Binary { get; init; }

    /// <summary>Connects to the engine whose images the application may use.</summary>
    public Func<EngineClient> Images { get; init; } = static () => new EngineClient(EngineEndpoint.Resolve(null));

    /// <summary>Pulls nothing, so that images must come from archives, from builds without a base to pull, or from an engine.</summary>
    public bool Offline { get; init; }

    /// <summary>Lets the application and its builds reach the internet.</summary>
    public bool Internet { get; init; }

    /// <summary>Keeps the lab after the run.</summary>
    public bool Keep { get; init; }

    /// <summary>The path of the scenario file, used in the command that repeats the run.</summary>
    public required string ScenarioPath { get; init; }

    /// <summary>Receives progress messages, one line at a time.</summary>
    public required Action<string> Say { get; init; }

    /// <summary>
    /// The folder to which the daemons' logs are copied before the lab is removed. <c>null</c> discards them.
    /// </summary>
    public string? Logs { get; init; }

    /// <summary>The directory that commands find in CHAOS_DIR. It is emptied first. <c>null</c> for one that ends with the lab.</summary>
    public string? Folder { get; init; }

    /// <summary>The command that repeats the run. <c>null</c> if that runs <see cref="ScenarioPath"/>.</summary>
    public RepeatCommand? Repeat { get; init; }

    /// <summary>Receives what a run has seen when it is cancelled.</summary>
    public Action<RunReport>? Interrupted { get; init; }

    public string? OwnLab { get; init; }

    /// <summary>The program that removes the lab if this process is killed. <c>null</c> for <see cref="Binary"/>.</summary>
    public string? Sweeper { get; init; }

    internal string NewLabName()
    {
        var isFree = Keep && !Swarm.Lab.Lab.Names(Host).Contains(Lab);
        return OwnLab is not null || isFree ? Lab : $"{Lab}-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
    }
}
