using Swarm.Chaos;
using Swarm.EndToEnd.Inventory;
using Swarm.EndToEnd.Outside;

namespace Swarm.EndToEnd.Year;

/// <summary>A seeded operator does what the guides describe, month after month and under faults (tests/README.md).</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
[Trait(Needs.Name, Needs.Tools)]
public sealed class YearTests(ITestOutputHelper output)
{
    private const int ProceduresPerMonth = 3;

    /// <summary>A year mostly waits, so several seeds run side by side.</summary>
    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Cluster_keeps_its_laws_through_the_months()
    {
        var years = Setting("SWARM_YEAR_SEEDS")
            .Split(',')
            .Select(async seed =>
            {
                var failure = await Record.ExceptionAsync(() => RunAsync(int.Parse(seed), int.Parse(Setting("SWARM_YEAR_MONTHS"))));
                Note(seed, $"== {failure?.ToString() ?? "passed"}");
                return failure;
            });
        Assert.All(await Task.WhenAll(years), Assert.Null);
    }

    private async Task RunAsync(int seed, int months)
    {
        var daemon = Environment.GetEnvironmentVariable("SWARM_EARLIER") ?? LabFixture.Binary;
        var dice = SeededRandom.For(seed, "operator");
        Action<string> note = text => Note($"{seed}", text);
        if (VirtualCluster.IsChosen)
        {
            await using var machines = new VirtualCluster { Daemon = daemon };
            await machines.UpAsync();
            using var admin = new Operator(machines, dice, note);
            await OperateAsync(admin, seed, months);
        }
        else
        {
            await using var lab = new ScriptedLab { HasClocks = true, Daemon = daemon };
            await lab.UpAsync(managers: 3, workers: 2, diskBytes: 2L << 30);
            note($"== lab {lab.Name}");
            using var saboteur = new Saboteur(lab.Lab, SeededRandom.For(seed, "faults"), note);
            using var admin = new Operator(lab, dice, note) { Workers = ["w1", "w2"], Saboteur = saboteur };
            await OperateAsync(admin, seed, months);
        }
    }

    private static async Task OperateAsync(Operator admin, int seed, int months)
    {
        var lab = admin.Lab;
        await using var receivers = Receivers.Start(lab);
        await lab.RunAsync($"echo http://{lab.Outside.Address}:8000/slack/SECRET | swarm alert add shop slack");
        await Shop.DeployAsync(admin);
        await using var shop = new Shop(admin);
        var laws = new Laws(admin, shop);
        var procedures = new Procedures(admin, shop, SeededRandom.For(seed, "procedures"));
        if (lab.Daemon != LabFixture.Binary)
        {
            await LiveAsync("the upgrade", procedures.Upgrade());
        }

        foreach (
            var (index, month) in procedures
                .Plan(Environment.GetEnvironmentVariable("SWARM_YEAR_ONLY"))
                .Chunk(ProceduresPerMonth)
                .Take(months)
                .Index()
        )
        {
            await LiveAsync($"month {index + 1}", month);
        }

        await laws.CheckEndAsync();
        if (months > 1)
        {
            await LiveAsync("the end", [procedures.Restore()]);
        }

        async Task LiveAsync(string period, IEnumerable<Procedure> due)
        {
            admin.Note($"== {period}");
            foreach (var procedure in due)
            {
                await admin.PerformAsync(procedure);
                await laws.SettleAsync();
            }

            await laws.CheckMonthAsync();
        }
    }

    private static string Setting(string name) => Environment.GetEnvironmentVariable(name) ?? "1";

    private void Note(string seed, string text) => output.WriteLine($"{DateTimeOffset.UtcNow:HH:mm:ss.f} [{seed}] {text}");
}
