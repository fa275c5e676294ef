using Swarm.Chaos.Probes;
using Swarm.Chaos.Stores;
using Swarm.Chaos.Yaml;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Chaos.Scenarios;

/// <summary>Reads the keys of a scenario that tests an application: its compose files, and what uses and judges it.</summary>
public static class StackReader
{
    private static readonly TimeSpan DefaultStart = TimeSpan.FromMinutes(1);

    /// <summary>Returns <c>null</c> if the scenario has no stack.</summary>
    /// <param name="folder">The folder of the scenario's file. Other paths are relative to it.</param>
    internal static StackSpec? Read(YamlMap map, string folder)
    {
        if (map.TextsOrNull("stack") is not { } files)
        {
            return null;
        }

        var content = Compose(map, [.. files.Select(file => Path.GetFullPath(file, folder))]);
        var calls = Calls(content, folder);
        var stores = map.AnyMaps("workloads").Where(StoreReader.IsForStore).Select(new StoreReader(calls).Read).ToList();
        var spec = new StackSpec
        {
            File = string.Join(", ", files),
            Content = content,
            Images = [.. (map.TextsOrNull("images") ?? []).Select(image => Path.GetFullPath(image, folder))],
            Setup = calls.Commands(map, "setup"),
            Probes = map.Has("probes") ? ProbeCatalog.ReadAll(map, calls) : [],
            Stores = stores.ConvertAll(store => store with { Count = stores.Count }),
            Invariants = [.. calls.Commands(map, "invariant"), .. calls.Commands(map, "invariants")],
            Tests = map.MapOrNull("tests") is { } tests ? Tests(tests, calls) : null,
            MayExit = calls.Services(map, "may-exit"),
            LeftOut = map.TextsOrNull("not-tested") ?? [],
            Start = map.Read("start", Units.Duration, Units.ADuration, DefaultStart),
        };
        if (spec.Probes.Count + spec.Stores.Count + spec.Invariants.Count == 0 && spec.Tests is null)
        {
            throw map.Wrong(
                "stack",
                "nothing to judge the stack by: add 'probes', such as [{ http: \"http://web/\" }], 'workloads', 'tests' or an 'invariant'"
            );
        }

        return spec;
    }

    private static TestSpec Tests(YamlMap map, CallReader calls) =>
        map.Ended(
            new TestSpec(
                calls.Line(map, "command") ?? throw map.Missing("command"),
                map.IsOn("during"),
                map.ReadOrNull("grace", Units.Duration, Units.ADuration)
            )
        );

    internal static CallReader Calls(Stack content, string folder) => new([.. content.Services.Select(service => service.Key)], folder);

    /// <summary>Loads compose files, of which each overrides those before it.</summary>
    /// <exception cref="ComposeException">A file is invalid or does not exist.</exception>
    public static ComposeProject Merge(IReadOnlyList<string> files) =>
        ComposeLoader.Load(
            new ComposeOptions
            {
                Files = files,
                StackName = "app",
                Variables = Environment.GetEnvironmentVariable,
                WorkingFolder = Path.GetDirectoryName(files[0])!,
            }
        );

    internal static Stack Compose(YamlMap map, IReadOnlyList<string> files)
    {
        try
        {
            return StackConversion.ConvertWithBuilds(Merge(files));
        }
        catch (Exception e) when (e is ComposeException or IOException or UnauthorizedAccessException)
        {
            throw map.Wrong("stack", e.Message);
        }
    }
}
