using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Tests;

public sealed partial class MountPlanTests : IDisposable
{
    private const string Volumes = "{one: , two: , server: {driver_opts: {type: nfs, o: addr=files.invalid, device: ':/a'}}}";

    private readonly Files _files = new Files().With("conf/a", "1").With("app.conf", "1").With("acme.json", "");
    private readonly List<string> _warnings = [];
    private readonly List<ServiceSpec> _deployed = [];
    private readonly List<SentArchive> _archives = [];
    private DeployOptions _options = new(Prune: false, ResolveImage.Never, _ => null, WithRegistryAuth: false);
    private ProjectPlan _plan = null!;
    private StackRecords _records = new([], [], [], [], ["m1", "w1"], WaitsForVolumes: true) { TakesData = true };
    private bool _isOtherEngine;
    private bool _isWritten = true;
    private bool _isSilent;
    private string[] _onFirstNode = [];
    private string[] _onSecondNode = [];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("./app.conf:/t", 1, "volume shop_file_app.conf/app.conf /t, sent ./app.conf /t")]
    [InlineData("./app.conf:/t:files", 1, "sent ./app.conf /t")]
    [InlineData("{type: bind, source: ./conf, target: /t, x-swarm: files}", 1, "sent ./conf /t")]
    [InlineData("'./conf:/t:ro,data'", 1, "volume shop_dir_conf /t, streamed ./conf")]
    [InlineData("./conf:/t:node", 1, "bind $ROOT/conf /t")]
    [InlineData("./conf:/t, ./conf/db:/t/db", 1, "volume shop_dir_conf /t, volume shop_dir_conf_db /t/db, sent ./conf /t")]
    [InlineData("./conf:/t, ./conf/a:/u:ro", 1, "volume shop_dir_conf /t, volume shop_dir_conf/a /u, sent ./conf /t, sent ./conf /u")]
    [InlineData("$ROOT/app.conf:/t:ro", 1, "sent ./app.conf /t")]
    [InlineData("./conf:/t:ro", 1, "sent ./conf /t")]
    [InlineData("./conf/:/t:files", 2, "sent ./conf /t")]
    [InlineData("./conf:/t", 1, "volume shop_dir_conf /t, sent ./conf /t")]
    [InlineData("./acme.json:/t", 1, "volume shop_file_acme.json/acme.json /t, streamed ./acme.json")]
    [InlineData("./volumes/db:/t", 1, "volume shop_dir_volumes_db /t")]
    [InlineData("./volumes_db:/t", 1, "volume shop_dir_volumes_db-a2616af2 /t")]
    [InlineData("./media/tv:/u, ./media:/t", 1, "volume shop_dir_media/tv /u, volume shop_dir_media /t")]
    [InlineData(".:/t:ro, ./db:/u", 1, "volume shop_dir_db /u, volume shop_dir_db /t/db, sent . /t")]
    [InlineData("/srv/db:/t", 1, "bind /srv/db /t")]
    public void Source_gets_its_home(string volumes, int replicas, string expected) => Assert.Equal(expected, Plan(volumes, replicas));

    [Theory]
    [InlineData("./ap.conf:/t:ro", 1, "./ap.conf does not exist")]
    [InlineData("./uploads:/t", 2, "tasks on several nodes cannot share the data in ./uploads")]
    [InlineData("./large:/t:ro", 1, "cannot send ./large: it is larger than 100MB")]
    [InlineData("./conf/a:/u:ro, ./conf:/t:data", 1, "./conf/a is inside the data of ./conf")]
    [InlineData("name:/t:files", 1, "only a path can be declared as files")]
    public void Source_that_would_not_work_is_refused(string volumes, int replicas, string expected)
    {
        using var large = File.Create($"{_files.Root}/large");
        large.SetLength(100_000_001);
        Assert.StartsWith(
            $"compose.yaml:1: services.a.volumes[0]: {expected}",
            Files.ErrorOf(() => Plan(volumes, replicas)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Deployed_bind_mount_keeps_its_path_unless_the_nodes_have_nothing_there()
    {
        Deployed($"{_files.Root}/conf");
        Assert.Equal("sent ./conf /t", Plan("./conf:/t:ro"));

        _onFirstNode = [$"{_files.Root}/conf"];
        Assert.Equal("bind $ROOT/conf /t", Plan("./conf:/t"));
    }

    [Fact]
    public void Another_checkout_does_not_leave_the_data_of_a_deployed_bind_mount()
    {
        Deployed("/old/db");
        _onFirstNode = ["/old/db"];
        Assert.Contains("has in /old/db on the nodes", Files.ErrorOf(() => Plan("./db:/t")), StringComparison.Ordinal);
        _options = _options with { KeepsData = true };
        Assert.Equal("bind /old/db /t", Plan("./db:/t"));
    }

    [Fact]
    public void Written_volume_gets_no_files_and_is_not_given_up_for_more_replicas()
    {
        _onFirstNode = ["shop_dir_conf"];
        Assert.Equal("volume shop_dir_conf /t", Plan("./conf:/t"));
        Assert.Contains("./conf is data, so its files here are not sent", Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.Contains("cannot share", Files.ErrorOf(() => Plan("./conf:/t", 2)), StringComparison.Ordinal);
    }

    [Fact]
    public void Copy_that_misses_the_writes_to_a_volume_is_named()
    {
        File.CreateSymbolicLink($"{_files.Root}/link", "conf");
        Plan("./conf:/t, ./link:/u:ro");
        Assert.Contains("./link does not show what tasks write to ./conf", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("./conf:/t:files", "./conf:/t", "files")]
    [InlineData("./conf:/t:data", "./conf:/t", "data")]
    [InlineData("./conf:/t:data", "./conf:/t:ro", "data")]
    [InlineData("./conf:/t:node", "./conf:/t", "node")]
    [InlineData("./later:/t", "./later:/t", "data")]
    [InlineData("./conf:/t:ro", "./conf:/t", "undeclared")]
    [InlineData("./conf:/t", "./conf:/t:ro", "files")]
    public void Kind_changes_only_by_a_declaration(string first, string second, string kind)
    {
        Deploy(first);
        _files.With("later/a", "1");
        Plan(second);
        Assert.Equal(kind, _plan.Stack.Services[0].Records["swarm.stack.kinds"]!.Split(':')[2]);
    }

    [Theory]
    [InlineData("./conf:/t", "./conf:/t:files")]
    [InlineData("./conf/uploads:/t", "./conf:/r:ro,files")]
    public void Replicas_that_would_not_see_the_writes_of_another_service_need_a_declaration(string written, string line)
    {
        const string readers = ", b: {image: b, scale: 2, volumes: ['./conf:/r:ro']}";
        Assert.Contains(line, Files.ErrorOf(() => Plan(written, others: readers)), StringComparison.Ordinal);
        Plan(
            line.StartsWith(written, StringComparison.Ordinal) ? line : written,
            others: readers.Replace(line[..^6], line, StringComparison.Ordinal)
        );
        Assert.IsType<InCopy>(_plan.Mounts[^1].Home);

        Plan(written, others: readers.Replace("2", "1", StringComparison.Ordinal));
        Assert.Equal(_plan.Mounts[0].Home, _plan.Mounts[^1].Home);
    }

    [Fact]
    public void Replicas_get_data_of_their_nodes_with_consent()
    {
        Plan("", others: ", b: {image: b, volumes: ['./conf:/t:data'], deploy: {replicas: 2, labels: [swarm.volume=shared]}}");
        Assert.Equal("shop_dir_conf", Assert.Single(_plan.Mounts).Home.Name);
    }

    [Fact]
    public void Edit_waits_for_the_node_of_its_volume_and_other_changes_do_not()
    {
        Deploy("./conf:/t");
        (_onFirstNode, _isSilent) = (["shop_dir_conf"], true);
        Assert.Equal("volume shop_dir_conf /t, sent ./conf /t", Plan("./conf:/t"));
        _files.With("conf/a", "2");
        Assert.Contains("no node can say", Files.ErrorOf(() => Plan("./conf:/t")), StringComparison.Ordinal);
        Assert.Equal(("volume shop_dir_conf /t, sent ./conf /t", "sent ./conf /t"), (Plan("./conf:/t:data"), Plan("./conf:/t:files")));
    }

    [Theory]
    [InlineData("./conf:/app/conf", ".:/app", "/app/conf would lose the data")]
    [InlineData(".:/app:data", ".:/app:data, ./conf:/app/conf", "./conf is inside the data of .")]
    [InlineData("./conf:/t:data", "./conf:/t:files", "/t would lose the data")]
    [InlineData("./db:/t", "./db/part:/t", "/t would lose the data")]
    public void Change_that_would_hide_writes_or_edits_is_refused(string first, string second, string problem)
    {
        Deploy(first);
        _onFirstNode = [_plan.Mounts[0].Home.Name];
        Assert.Contains(problem, Files.ErrorOf(() => Plan(second)), StringComparison.Ordinal);
    }

    [Fact]
    public void Former_source_does_not_lead_to_the_data_that_another_has_taken_over()
    {
        Deploy("./db:/t, one:/n");
        (_onFirstNode, _options) = (["shop_dir_db", "shop_one"], _options with { KeepsData = true });
        Deploy("../db:/t, two:/n");
        Assert.Equal("volume shop_dir_db /t, volume shop_one /n, volume shop_dir_db-2 /u", Plan("../db:/t, two:/n, ./db:/u"));
        var error = Files.ErrorOf(() => Plan("../db:/t, two:/n", others: ", b: {image: b, volumes: ['one:/u']}"));
        Assert.Contains("shop_two already stands for volume shop_one. Use another source", error, StringComparison.Ordinal);
        Plan("../db:/t, two:/n", others: ", b: {image: b, volumes: ['./other:/u']}");
        Assert.Equal("shop_dir_other", _plan.Mounts[^1].Home.Name);
    }

    [Fact]
    public void New_volume_is_compared_with_the_data_that_a_node_has_at_its_path()
    {
        _onFirstNode = [$"{_files.Root}/conf"];
        Plan("./conf:/t");
        var (question, problem) = Assert.Single(_plan.Remarks.Comparisons);
        Assert.Equal(_onFirstNode[0], question.Source);
        Assert.Contains("write ./conf:/t:node", problem("table", "m1"), StringComparison.Ordinal);
        Assert.Equal(("bind $ROOT/conf /t", 0), (Plan("./conf:/t:node"), _plan.Remarks.Comparisons.Count));
    }

    [Theory]
    [InlineData("", null, "m1")]
    [InlineData("w1 w1", null, "w1")]
    [InlineData("m1 w1", null, null)]
    [InlineData("m1 w1", "m1", "m1")]
    public void Project_for_one_machine_keeps_the_nodes_that_it_has(string nodes, string? asked, string? expected)
    {
        _records = _records with
        {
            Placed = [.. nodes.Split(' ').Zip(["shop_a", "shop_b"], (node, service) => new PlacedService(service, node))],
        };
        _options = _options with { Node = asked };
        Plan("/var/run/docker.sock:/s", others: ", b: {image: b}, c: {image: c, deploy: {}}");
        Assert.Equal(
            [expected, expected, null],
            _plan.Stack.Services.Select(service => service.Records.GetValueOrDefault("swarm.stack.node"))
        );
        Assert.Equal(expected is null, _warnings.Exists(warning => warning.Contains("--node m1 moves them", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("{}", null)]
    [InlineData("{replicas: 1}", null)]
    [InlineData("{mode: replicated}", null)]
    [InlineData("{placement: {constraints: [node.role==worker]}}", null)]
    [InlineData("{resources: {limits: {memory: 1g}}}", "m1")]
    [InlineData("{restart_policy: {delay: 1s}, labels: [a=b]}", "m1")]
    public void Only_placement_says_that_a_service_was_written_for_a_cluster(string deploy, string? expected)
    {
        Plan("/var/run/docker.sock:/s", others: $", b: {{image: b, deploy: {deploy} }}");
        Assert.Equal(expected, _plan.Stack.Services[1].Records.GetValueOrDefault("swarm.stack.node"));
    }

    [Fact]
    public void Global_service_is_no_reason_for_one_machine()
    {
        Plan("", others: ", b: {image: b, volumes: ['/var/run:/var/run'], deploy: {mode: global} }");
        Assert.All(_plan.Stack.Services, service => Assert.DoesNotContain("swarm.stack.node", service.Records.Keys));
    }

    [Fact]
    public void Service_that_was_free_keeps_its_node_until_the_user_names_one()
    {
        const string socket = "/var/run/docker.sock:/s",
            limited = ", b: {image: b, deploy: {resources: {limits: {memory: 1g}}} }";
        Deploy(socket);
        _deployed.Add(_deployed[0] with { Name = "shop_b", Labels = null });
        _records = _records with { Placed = [new("shop_a", "m1"), new("shop_b", "w1")] };
        Plan(socket, others: limited);
        Assert.DoesNotContain("swarm.stack.node", _plan.Stack.Services[1].Records.Keys);
        Assert.Contains("shop_b stays where it is: --node m1 moves it", Remarks, StringComparison.Ordinal);

        _options = _options with { Node = "m1" };
        Plan(socket, others: limited);
        Assert.Equal("m1", _plan.Stack.Services[1].Records["swarm.stack.node"]);
    }

    [Fact]
    public void Services_that_share_a_volume_are_named_with_the_line_that_parts_them()
    {
        const string other = ", b: {image: b, volumes: ['./app.conf:/u']}";
        Plan("./app.conf:/t", others: other);
        Assert.Equal(
            "Services a, b run on one node, because they share ./app.conf. If they only read it, write ./app.conf:/t:files",
            Assert.Single(_plan.Places)
        );
        Plan("./app.conf:/t:files", others: other);
        Assert.Empty(_plan.Places);
    }

    [Fact]
    public void New_path_leads_to_the_only_node_with_files_until_another_has_some()
    {
        _onSecondNode = ["/srv/db"];
        Deploy("/srv/db:/t:ro");
        Assert.Equal(("/srv/db:/t:node:/srv/db:w1", ""), (_deployed[0].Label("swarm.stack.kinds"), Remarks));

        _onFirstNode = ["/srv/db"];
        Deploy("/srv/db:/t:ro");
        Assert.Equal("/srv/db:/t:node:/srv/db", _deployed[0].Label("swarm.stack.kinds"));

        _onFirstNode = [];
        Deploy("/srv/db:/t:ro");
        Assert.Equal("/srv/db:/t:node:/srv/db", _deployed[0].Label("swarm.stack.kinds"));
    }

    [Fact]
    public void Reader_of_a_path_that_another_stack_writes_must_choose()
    {
        _records = _records with { Foreign = [new("./conf", "other_tls", "other_acme")] };
        Refuses("./conf:/t:ro", "writes its ./conf to volume other_tls. To see those files, mount that as an external volume");
        Accepts("'./conf:/t:ro,files'", Copy);
    }

    [Fact]
    public void Data_that_the_cluster_waits_for_is_not_replaced_by_the_files_of_the_client()
    {
        Deploy("./conf:/t:data");
        _records = _records with { Data = [new("shop_dir_conf", [""], ["shop_a"])] };
        Advises("./conf:/t:data", "run `swarm volume recover shop_dir_conf --empty`, and deploy again");
        Assert.Empty(_plan.Uploads);
    }

    [Fact]
    public void Copies_that_become_data_without_a_stream_do_not_get_an_outdated_volume()
    {
        Deploy("./conf:/t:files");
        (_onFirstNode, _isWritten, _records) = (["shop_dir_conf"], false, _records with { TakesData = false });
        Assert.Equal("volume shop_dir_conf-./conf /t, sent ./conf /t", Plan("./conf:/t:data"));
    }

    [Fact]
    public void Files_of_a_part_with_its_own_volume_are_no_data_of_the_directory()
    {
        var files = Transport.ClientFiles.At(_files.With("outer/part/table", "1").With("outer/.gitkeep", "").Root + "/outer");
        Assert.Equal((true, false), (files.HasData([]), files.HasData([$"{files.Full}/part"])));
    }

    [Fact]
    public void Engine_without_streams_gets_data_in_an_archive_with_a_warning()
    {
        _records = _records with { TakesData = false };
        Assert.Equal(Filled, Plan("./conf:/t:data"));
        Assert.Contains("is sent without its times and .git", Remarks, StringComparison.Ordinal);

        // Such a stack keeps its archive, and so its tasks.
        DeployAndRun("./conf:/t:data", isWritten: false);
        _records = _records with { TakesData = true };
        Accepts("./conf:/t:data", Filled);
    }

    [Fact]
    public void Missing_or_large_source_can_keep_its_volume_or_come_from_the_nodes()
    {
        Deploy("./conf:/t");
        _onFirstNode = ["shop_dir_conf"];
        Directory.Delete($"{_files.Root}/conf", recursive: true);
        Assert.Contains("write ./conf:/t:data", Files.ErrorOf(() => Plan("./conf:/t")), StringComparison.Ordinal);
        using var large = File.Create($"{_files.With("conf/a", "1").Root}/conf/large");
        large.SetLength(100_000_001);
        Assert.Contains("write ./conf:/t:data", Files.ErrorOf(() => Plan("./conf:/t")), StringComparison.Ordinal);
        Assert.StartsWith("volume shop_dir_conf /t", Plan("./conf:/t:data"), StringComparison.Ordinal);

        _onFirstNode = [];
        Assert.Equal(Streamed, Plan("./conf:/t:data"));
        Assert.Contains("write ./conf:/t:node", Files.ErrorOf(() => Plan("./conf:/t")), StringComparison.Ordinal);
        Assert.Equal("bind $ROOT/conf /t", Plan("./conf:/t:node"));
    }

    [Fact]
    public void Record_of_the_first_format_is_read()
    {
        Deployed("/old/db");
        _deployed[0] = _deployed[0] with
        {
            Labels = new Dictionary<string, string?> { ["swarm.stack.kinds"] = "junk,/new%20db:/t:node:/old/db" },
        };
        Assert.Equal("bind /old/db /t", Plan("/new db:/t"));
    }

    private void Deployed(string source) => _deployed.Add(_files.Service($"volumes: ['{source}:/t']").Spec with { Name = "shop_a" });

    private string Plan(string volumes, int replicas = 1, string others = "")
    {
        _files.Variables["ROOT"] = _files.Root;
        _files.With(
            "compose.yaml",
            $$"""{services: {a: {image: a, volumes: [{{volumes}}], scale: {{replicas}} }{{others}} }, volumes: {{Volumes}} }"""
        );
        var shown = _isSilent ? [] : _onFirstNode;
        ContentAnswer[] contents = [.. shown.Select(source => new ContentAnswer(source, _isWritten, IsEmpty: false, "./conf"))];
        var survey = new StackPaths(
            [new("m1", !_isSilent, shown, _isWritten ? shown : [], [], contents), new("w1", true, _onSecondNode, _onSecondNode, [])],
            _onFirstNode,
            []
        );
        var stack = StackConversion.ConvertWithBuilds(_files.Load());
        _plan = new ProjectPlan(
            stack,
            new StackState(stack, _deployed, _archives, _records, _isOtherEngine ? new([], [], []) : survey),
            _options
        );
        _warnings.AddRange(_plan.Remarks.Warnings);
        if (_plan.Remarks.Problems is [_, ..] problems)
        {
            throw new ComposeException(string.Join('\n', problems));
        }

        var spec = _plan.Stack.Services[0].Spec;
        var mounts = spec.Mounts().Select(mount => $"{mount.Type} {Path.Join(mount.Source, mount.VolumeOptions?.Subpath)} {mount.Target}");
        var secrets = spec.Secrets().Select(secret => $"sent {secret.SecretName} {secret.File!.Name}");
        var uploads = _plan.Uploads.Select(upload => $"streamed {upload.Source}");
        return string.Join(", ", mounts.Concat(secrets).Concat(uploads)).Replace(_files.Root, "$ROOT", StringComparison.Ordinal);
    }
}
