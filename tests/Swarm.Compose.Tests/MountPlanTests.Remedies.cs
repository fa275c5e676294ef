using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Tests;

/// <summary>Each test meets a message, does what it says, and gets a plan without remarks.</summary>
public sealed partial class MountPlanTests
{
    private const string Copy = "sent ./conf /t";
    private const string Filled = "volume shop_dir_conf /t, sent ./conf /t";
    private const string Streamed = "volume shop_dir_conf /t, streamed ./conf";

    private string Remarks =>
        string.Join(
            '\n',
            [.. _plan.Remarks.Problems, .. _plan.Remarks.Warnings, .. _plan.Remarks.Comparisons.Select(one => one.Problem("file", "m1"))]
        );

    [Theory]
    [InlineData("use one replica", "./conf:/t:data", 1, Streamed)]
    [InlineData("a volume on a file server", "server:/t", 2, "volume shop_server /t")]
    [InlineData("- ./conf:/t:files", "./conf:/t:files", 2, Copy)]
    public void Replicas_with_data_have_a_choice(string remedy, string volumes, int replicas, string expected)
    {
        Refuses("./conf:/t:data", remedy, replicas: 2);
        Accepts(volumes, expected, replicas);
    }

    [Theory]
    [InlineData("./new.conf:/t:ro", "create it, or remove the mount")]
    [InlineData("{type: bind, source: ./new.conf, target: /t, read_only: true, bind: {create_host_path: false}}", "is false: create it")]
    public void Missing_source_can_be_created_or_left_out(string volumes, string remedy)
    {
        Refuses(volumes, remedy);
        Accepts("", "");
        _files.With("new.conf", "1");
        Accepts(volumes, "sent ./new.conf /t");
    }

    [Fact]
    public void Missing_source_of_a_written_volume_can_be_restored()
    {
        DeployAndRun("./conf:/t");
        Directory.Delete($"{_files.Root}/conf", recursive: true);
        Refuses("./conf:/t", "restore its files, or write ./conf:/t:data");
        Accepts("./conf:/t:data", Filled);
        _files.With("conf/a", "1");
        Accepts("./conf:/t", Filled);
    }

    [Theory]
    [InlineData("Mount only what the task needs", "./conf/a:/t/a:ro", "sent ./conf/a /t/a")]
    [InlineData("build it into the image", "", "")]
    public void Source_that_has_grown_too_large_can_be_narrowed_or_left_to_the_image(string remedy, string volumes, string expected)
    {
        DeployAndRun("./conf:/t", isWritten: false);
        using var large = File.Create($"{_files.Root}/conf/large");
        large.SetLength(100_000_001);
        Refuses("./conf:/t", remedy);
        Accepts(volumes, expected);
    }

    [Fact]
    public void Other_engine_takes_only_a_path_of_the_nodes()
    {
        _isOtherEngine = true;
        Refuses("./conf:/t:ro", "write a path that the nodes have");
        Accepts("/srv/conf:/t:ro", "bind /srv/conf /t");
        _isOtherEngine = false;
        Accepts("./conf:/t:ro", Copy);
    }

    [Theory]
    [InlineData("./db:/t", "Keep the mount ./db:/t.", "volume shop_dir_db /t")]
    [InlineData("one:/t", "Keep the mount of the volume that is named shop_one.", "volume shop_one /t")]
    public void Mount_with_data_can_be_kept_also_after_a_removal(string volumes, string remedy, string expected)
    {
        DeployAndRun(volumes);
        Refuses("", "Keep the mount as it was");
        Accepts(volumes, expected);

        _records = _records with { Removed = [.. _deployed] };
        _deployed.Clear();
        Refuses("", remedy);
        Accepts(volumes, expected);
    }

    [Fact]
    public void Named_service_takes_over_a_volume_only_together_with_its_writer()
    {
        const string next = ", b: {image: b, volumes: ['one:/u']}";
        DeployAndRun("one:/t");
        _options = _options with { Services = ["b"] };
        Assert.Contains("so name shop_a too", Files.ErrorOf(() => Plan("", others: next)), StringComparison.Ordinal);
        Assert.Equal("volume shop_one /u", Plan("one:/t", others: next));

        _options = _options with { Services = ["b", "shop_a"] };
        Plan("", others: next);
        Assert.Equal(2, _plan.Stack.Services.Count);
    }

    [Fact]
    public void Second_writer_can_use_another_source()
    {
        _records = _records with { Data = [new("shop_one", ["m1"], ["other_db"])] };
        Refuses("one:/t", "Use another source, or run `swarm service rm other_db`");
        Accepts("two:/t", "volume shop_two /t");
    }

    [Theory]
    [InlineData("./conf/a:/u:ro,data", "volume shop_dir_conf /t, volume shop_dir_conf/a /u, streamed ./conf")]
    [InlineData("./conf/a:/u:ro,files", "volume shop_dir_conf /t, sent ./conf/a /u, streamed ./conf")]
    public void Source_inside_data_takes_either_line(string line, string expected)
    {
        Refuses("./conf:/t:data, ./conf/a:/u:ro", $"- {line} ");
        Accepts($"./conf:/t:data, '{line}'", expected);
    }

    [Fact]
    public void Edit_of_a_written_volume_can_be_left_out()
    {
        DeployAndRun("./conf:/t");
        _files.With("conf/a", "2");
        Refuses("./conf:/t", "- ./conf:/t:data ");
        Accepts("./conf:/t:data", Filled);
        Assert.Null(Assert.Single(_plan.Stack.Secrets).Content);
    }

    [Theory]
    [InlineData(1, "- ./conf:/t:files ")]
    [InlineData(2, "If they are the project's files, write ./conf:/t:files")]
    public void Declared_files_can_be_deleted(int replicas, string remedy)
    {
        Deploy("./conf:/t", replicas);
        (_onFirstNode, _isWritten) = ([_plan.Mounts[0].ContentKey], false);
        Advises("./conf:/t", remedy, replicas);
        Accepts("./conf:/t:files", Copy, replicas);
    }

    [Theory]
    [InlineData("./conf:/t:data", "volume shop_dir_conf /t")]
    [InlineData("./conf:/t:node", "bind $ROOT/conf /t")]
    public void Recorded_kind_can_be_confirmed(string line, string expected)
    {
        DeployAndRun(line);
        _records = _records with { Data = [new(_onFirstNode[0], ["m1"], ["shop_a"])] };
        Advises("./conf:/t", $"To confirm that, write {line}");
        Accepts(line, expected);
    }

    [Fact]
    public void Replicas_need_a_declaration_unless_they_are_deployed_with_copies()
    {
        Assert.Contains("- ./conf:/t:files ", Assert.Throws<ComposeException>(() => Plan("./conf:/t", replicas: 2)).Message);
        Deploy("./conf:/t");
        Assert.Contains("- ./conf:/t:files ", Assert.Throws<ComposeException>(() => Plan("./conf:/t", replicas: 2)).Message);

        Deploy("./conf:/t", replicas: 2);
        Assert.Equal(Copy, Plan("./conf:/t", replicas: 3));
    }

    [Fact]
    public void Target_of_a_link_can_be_mounted_instead()
    {
        File.CreateSymbolicLink($"{_files.Root}/link", "conf");
        Advises("./conf:/t, ./link:/u:ro", "mount ./conf instead");
        Accepts("./conf:/t, ./conf:/u:ro", "volume shop_dir_conf /t, volume shop_dir_conf /u, sent ./conf /t, sent ./conf /u");
    }

    [Fact]
    public void Force_starts_without_the_data_that_a_node_has_at_the_path()
    {
        _onFirstNode = [$"{_files.Root}/conf"];
        Advises("./conf:/t", "--force starts without it");
        _options = _options with { Forces = true };
        Accepts("./conf:/t", Filled);
    }

    [Theory]
    [InlineData("./conf:/t:files", false)]
    [InlineData("./conf:/t", true)]
    public void Written_copy_of_a_single_replica_can_be_given_up(string volumes, bool forces)
    {
        ServiceChange[] changes = [new("shop_a", [], ReplacesTasks: true, [])];
        Deploy("./conf:/t", replicas: 2);
        _deployed[0] = _deployed[0] with { Mode = _files.Service("scale: 1").Spec.Mode };
        _onFirstNode = ["shop_a:/t"];
        Plan("./conf:/t");
        _plan.Review(changes);
        Assert.Contains("Otherwise write ./conf:/t:files. --force deploys anyway", Remarks, StringComparison.Ordinal);

        _options = _options with { Forces = forces };
        Accepts(volumes, Copy);
        _plan.Review(changes);
        Assert.Empty(_plan.Remarks.Problems);
    }

    [Fact]
    public void Project_can_leave_a_node_that_takes_no_tasks()
    {
        const string socket = "/var/run/docker.sock:/s";
        Deploy(socket);
        _records = _records with { Nodes = ["w1"] };
        Advises(socket, "--node NAME moves it");
        _options = _options with { Node = "w1" };
        Plan(socket);
        Assert.Equal("w1", _plan.Stack.Services[0].Records["swarm.stack.node"]);
        Assert.DoesNotContain("--node", Remarks, StringComparison.Ordinal);
    }

    /// <summary>A node may answer without contents.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deployment_succeeds_once_a_silent_node_compares(bool hasAnswered)
    {
        await using var cluster = await FakeCluster.StartAsync();
        var path = $"{_files.Root}/conf";
        var node = new PathsOfNode("m1", HasAnswered: true, [path], [path], []);
        _files.With("compose.yaml", "services: {a: {image: a, volumes: ['./conf:/t']}}");

        var problem = Assert.Single(await ProblemsAsync(new("m1", hasAnswered, [], [], [])));
        Assert.Contains("Deploy again", problem, StringComparison.Ordinal);
        Assert.Empty(await ProblemsAsync(node with { Contents = [new(path, IsWritten: true, IsEmpty: false, "")] }));

        async Task<List<string>> ProblemsAsync(PathsOfNode comparison)
        {
            cluster.Surveys.Enqueue(new([node], [], []));
            cluster.Surveys.Enqueue(new([comparison], [], []));
            var stack = StackConversion.ConvertWithBuilds(_files.Load());
            return (await ProjectPlan.MakeAsync(cluster.Client, stack, [], [], _options, default)).Remarks.Problems;
        }
    }

    private void DeployAndRun(string volumes, bool isWritten = true)
    {
        Deploy(volumes);
        (_onFirstNode, _isWritten) = ([_plan.Mounts[0].Home.Name], isWritten);
    }

    private void Refuses(string volumes, string remedy, int replicas = 1) =>
        Assert.Contains(remedy, Files.ErrorOf(() => Plan(volumes, replicas)), StringComparison.Ordinal);

    private void Deploy(string volumes, int replicas = 1)
    {
        // Earlier versions gave copies of an undeclared source to several replicas.
        var hasOlderCopies = replicas > 1 && volumes == "./conf:/t";
        Plan(hasOlderCopies ? $"{volumes}:files" : volumes, replicas);
        _deployed.Clear();
        _deployed.AddRange(_plan.Stack.Services.Select(service => service.WithRecords(service.Spec)));
        if (hasOlderCopies)
        {
            _deployed[0] = _deployed[0] with
            {
                Labels = new Dictionary<string, string?>(_deployed[0].Labels!) { ["swarm.stack.kinds"] = "./conf:/t:undeclared:" },
            };
        }

        _archives.AddRange(
            _plan.Stack.Secrets.Select(file => new SentArchive(file.Key, file.Key, file.Key, new ContentMark(file.Content!).After(null)))
        );
    }

    private void Advises(string volumes, string remedy, int replicas = 1)
    {
        Plan(volumes, replicas);
        Assert.Contains(remedy, Remarks, StringComparison.Ordinal);
    }

    private void Accepts(string volumes, string expected, int replicas = 1) =>
        Assert.Equal((expected, ""), (Plan(volumes, replicas), Remarks));
}
