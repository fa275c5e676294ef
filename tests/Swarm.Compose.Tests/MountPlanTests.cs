using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Tests;

public sealed class MountPlanTests : IDisposable
{
    private readonly Files _files = new Files().With("conf/a", "1").With("app.conf", "1").With("acme.json", "");
    private readonly List<string> _warnings = [];
    private readonly List<Service> _deployed = [];
    private string[] _onFirstNode = [];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("./app.conf:/t", 1, "sent ./app.conf /t")]
    [InlineData("$ROOT/app.conf:/t", 1, "sent ./app.conf /t")]
    [InlineData("./conf:/t:ro", 1, "sent ./conf /t")]
    [InlineData("./conf/:/t", 2, "sent ./conf /t")]
    [InlineData("./conf:/t", 1, "volume shop_dir_conf /t, sent ./conf /t")]
    [InlineData("./acme.json:/t", 1, "volume shop_file_acme.json/acme.json /t, sent ./acme.json /t")]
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
    [InlineData("./left:/t", 1, "./left becomes a volume")]
    public void Source_that_would_not_work_is_refused(string volumes, int replicas, string expected)
    {
        using var large = File.Create($"{_files.Root}/large");
        large.SetLength(100_000_001);
        _onFirstNode = [$"{_files.Root}/left"];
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
        Assert.Equal($"bind {_files.Root}/conf /t", Plan("./conf:/t"));
    }

    [Fact]
    public void Another_checkout_does_not_leave_the_data_of_a_deployed_bind_mount()
    {
        Deployed("/old/db");
        _onFirstNode = ["/old/db"];
        Assert.Contains("has its data in /old/db", Files.ErrorOf(() => Plan("./db:/t")), StringComparison.Ordinal);
    }

    [Fact]
    public void Written_volume_gets_no_files_and_is_not_given_up_for_more_replicas()
    {
        _onFirstNode = ["shop_dir_conf"];
        Assert.Equal("volume shop_dir_conf /t", Plan("./conf:/t"));
        Assert.StartsWith("./conf is not sent", Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.Contains("cannot share", Files.ErrorOf(() => Plan("./conf:/t", 2)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("./conf/a")]
    [InlineData("./link")]
    public void Copy_that_misses_the_writes_to_a_volume_is_named(string copy)
    {
        File.CreateSymbolicLink($"{_files.Root}/link", "conf");
        Plan($"./conf:/t, {copy}:/u:ro");
        Assert.Contains($"{copy} does not show what tasks write to ./conf", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    private void Deployed(string source)
    {
        var container = new ContainerSpec
        {
            Mounts =
            [
                new()
                {
                    Type = "bind",
                    Source = source,
                    Target = "/t",
                },
            ],
        };
        _deployed.Add(
            new Service
            {
                ID = "a",
                Spec = new()
                {
                    Name = "shop_a",
                    TaskTemplate = new() { ContainerSpec = container },
                },
            }
        );
    }

    private string Plan(string volumes, int replicas = 1)
    {
        _files.Variables["ROOT"] = _files.Root;
        _files.With("compose.yaml", $$"""services: {a: {image: a, volumes: [{{volumes}}], scale: {{replicas}} } }""");
        var survey = new StackPaths([new("m1", true, _onFirstNode, _onFirstNode, []), new("w1", true, [], [], [])], [], []);
        var stack = new MountPlan(StackConversion.ConvertWithBuilds(_files.Load()), _deployed, _warnings.Add).Apply(survey);
        var container = stack.Services[0].Spec.TaskTemplate!.ContainerSpec!;
        var mounts = container.Mounts!.Select(mount =>
            $"{mount.Type} {Path.Join(mount.Source, mount.VolumeOptions?.Subpath)} {mount.Target}"
        );
        return string.Join(
            ", ",
            mounts.Concat((container.Secrets ?? []).Select(secret => $"sent {secret.SecretName} {secret.File!.Name}"))
        );
    }
}
