using System.Text.RegularExpressions;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Tests;

/// <summary>Has one row for each of the <see cref="MountRules"/>, in their order.</summary>
public sealed partial class MountPlanTests
{
    private const string Refused = "refused";

    /// <summary>The last of the volumes meets the rule, after an earlier deployment and what has happened since.</summary>
    private static readonly (string Rule, string Before, string Since, string Volumes, string Expected)[] Rows =
    [
        ("declared", "", "", "./conf:/t:files", Copy),
        ("made read-only", "./conf:/t", "", "./conf:/t:ro", Copy),
        ("recorded", "./conf:/t:files", "", "./conf:/t", Copy),
        ("absolute", "", "", "/srv/db:/t", "bind /srv/db /t"),
        ("on all nodes", "", "path", "./db:/t", "bind $ROOT/db /t"),
        ("inside a path", "./db:/t:node", "", "./db:/t:node, ./db/part:/u", "bind $ROOT/db /t, bind $ROOT/db/part /u"),
        ("empty", "", "", "./db:/t", "volume shop_dir_db /t"),
        (
            "inside a volume",
            "",
            "",
            "./conf:/t, ./conf/a:/u:ro",
            "volume shop_dir_conf /t, volume shop_dir_conf/a /u, sent ./conf /t, sent ./conf /u"
        ),
        ("read-only", "", "", "./conf:/t:ro", Copy),
        ("earlier data", "", "written", "./conf:/t", "volume shop_dir_conf /t"),
        ("writable", "", "", "./conf:/t", Filled),
        ("path", "", "", "./conf:/t:node", "bind $ROOT/conf /t"),
        ("copies", "", "", "./app.conf:/t:files", "sent ./app.conf /t"),
        ("former copies", "./conf:/t", "had replicas, scaled down", "./conf:/t", Copy),
        ("replicas", "", "scaled up", "./conf:/t", Refused),
        ("former volume", "./conf:/t", "written", "./conf:/t:data", Filled),
        ("outer volume", "", "", "./db:/t, ./db/part:/u", "volume shop_dir_db /t, volume shop_dir_db/part /u"),
        ("own volume", "", "", "./app.conf:/t", "volume shop_file_app.conf/app.conf /t, sent ./app.conf /t"),
        ("no files", "", "", "./db:/t:data", "volume shop_dir_db /t"),
        ("new data", "", "", "./conf:/t:data", Streamed),
        ("outdated files", "./conf:/t:files", "unwritten", "./conf:/t:data", Streamed),
        ("new volume", "", "", "./conf:/t", Filled),
        ("existing data", "./conf:/t:data", "written, edited", "./conf:/t:data", "volume shop_dir_conf /t"),
        ("missing", "./conf:/t", "written, deleted", "./conf:/t", Refused),
        ("unwritten", "./conf:/t", "unwritten, edited", "./conf:/t", Filled),
        ("unchanged", "./conf:/t", "written", "./conf:/t", Filled),
        ("written", "./conf:/t", "written, edited", "./conf:/t", Refused),
        ("silent node", "./conf:/t", "written, silent, edited", "./conf:/t", Refused),
    ];

    public static TheoryData<string> RuleNames => [.. Rows.Select(row => row.Rule)];

    [Theory]
    [MemberData(nameof(RuleNames))]
    public void Rule_decides_its_case(string rule)
    {
        var (_, before, since, volumes, expected) = Array.Find(Rows, row => row.Rule == rule);
        var events = since.Split(", ");
        if (before.Length > 0)
        {
            Deploy(before, replicas: events.Contains("had replicas") ? 2 : 1);
        }

        Array.ForEach(events, Happen);
        var actual = Refused;
        var error = Record.Exception(() => actual = Plan(volumes, replicas: events.Contains("scaled up") ? 2 : 1));
        Assert.True(error is null or ComposeException, $"{error}");
        Assert.Equal(expected, actual);
        Assert.Contains(rule, _plan.Mounts[^1].Reasons);
    }

    [Fact]
    public void Each_rule_has_one_row_here_and_in_the_documents()
    {
        string[] rules =
        [
            .. MountRules.Kinds.Select(rule => rule.Name),
            .. MountRules.Homes.Select(rule => rule.Name),
            .. MountRules.Deliveries.Select(rule => rule.Name),
        ];
        var page = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "mounts.md"));
        Assert.Equal(rules, Rows.Select(row => row.Rule));
        Assert.Equal(rules, Regex.Matches(page, @"^\| `([a-z -]+)` \|", RegexOptions.Multiline).Select(row => row.Groups[1].Value));
    }

    private void Happen(string change)
    {
        switch (change)
        {
            case "written" or "unwritten":
                (_onFirstNode, _isWritten) = (["shop_dir_conf"], change == "written");
                break;
            case "path":
                _onFirstNode = _onSecondNode = [$"{_files.Root}/db"];
                break;
            case "silent":
                _isSilent = true;
                break;
            case "edited":
                _files.With("conf/a", "2");
                break;
            case "deleted":
                Directory.Delete($"{_files.Root}/conf", recursive: true);
                break;
            case "scaled down":
                _deployed[0] = _deployed[0] with { Mode = _files.Service("scale: 1").Spec.Mode };
                break;
        }
    }
}
