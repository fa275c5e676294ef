using System.Text.RegularExpressions;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

/// <summary>Runs scripts once against a manager and a worker, and compares all that they print.</summary>
public abstract class TranscriptTest : IAsyncLifetime
{
    private const string Functions = """
        set +e; exec </dev/null
        create() { swarm service create -d --no-resolve-image --stop-signal KILL "$@" >log 2>&1 || cat log; }
        deploy() { swarm stack deploy --detach -c compose.yaml --resolve-image never "$@" shop >log 2>&1 || cat log; }
        wait_for() { for _ in $(seq 600); do eval "$1" >seen 2>&1 && return; sleep 0.1; done; echo "never true: $1"; cat seen; exit; }

        """;

    /// <summary>The lines that `service run` adds on a slow machine, while its task goes through the usual steps.</summary>
    private const string Progress =
        @"^\w+: (created|pending task scheduling|scheduler assigned task to node|accepted|waiting for network \w+|preparing|creating)\s+";

    private protected ScriptedLab Nodes { get; } = new();

    public async ValueTask InitializeAsync() => await Nodes.UpAsync(managers: 1, workers: 1);

    public async ValueTask DisposeAsync() => await Nodes.DisposeAsync();

    /// <param name="pattern">A regular expression for the output, with spaces for its line ends.</param>
    protected async Task ExpectAsync(string pattern, string script)
    {
        var printed = (await Nodes.TryAsync(Functions + script)).Output;
        var output = Regex.Replace(printed, Progress, "", RegexOptions.Multiline).ReplaceLineEndings(" ").Trim();
        Assert.True(Regex.IsMatch(output, $"^{pattern}$"), $"{script}\nexpected: {pattern}\nprinted: {output}");
    }
}
