using Swarm.Api.Wire;
using Swarm.Compose.Deployment;

namespace Swarm.Compose.Tests;

public sealed class StackDeploymentTests : IAsyncLifetime
{
    private readonly Files _files = new();
    private readonly List<string> _output = [];
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task Changed_content_creates_a_version_and_unused_versions_are_removed()
    {
        _files.With(
            "compose.yaml",
            """
            services: {web: {image: a, network_mode: none, secrets: [key], configs: [site]}}
            secrets: {key: {file: ./key}}
            configs: {site: {content: "${SITE}"}}
            """
        );
        await DeployAsync("one", "first");
        await DeployAsync("two", "second");
        Assert.Equal(["shop_key", "shop_key.2"], _cluster.Secrets.Keys.Order());
        Assert.Equal(["shop_site", "shop_site.2"], _cluster.Configs.Keys.Order());
        Assert.Equal(("shop_key.2", "key"), (Web.ContainerSpec!.Secrets![0].SecretName, Web.ContainerSpec.Secrets[0].File!.Name));
        Assert.Equal("shop_site.2", Web.ContainerSpec.Configs![0].ConfigID);
        await DeployAsync("two", "second");
        Assert.Equal(["shop_key.2"], _cluster.Secrets.Keys);
        Assert.Equal(["shop_site.2"], _cluster.Configs.Keys);
        Assert.Contains("Removing secret shop_key", _output);

        async Task DeployAsync(string key, string site)
        {
            _files.Variables["SITE"] = site;
            _files.With("key", key);
            await this.DeployAsync();
        }
    }

    [Fact]
    public async Task Image_is_resolved_always_or_when_changed_or_never()
    {
        _files.With("compose.yaml", "services: {web: {image: \"r.example/a\", network_mode: none}}");
        await DeployAsync(resolve: ResolveImage.Never);
        Assert.Equal(("r.example/a", 0), (Web.ContainerSpec!.Image, _cluster.Resolved.Count));
        await DeployAsync(resolve: ResolveImage.Always);
        Assert.Equal(("r.example/a:latest@sha256:d1", "amd64"), (Web.ContainerSpec!.Image, Web.Placement!.Platforms![0].Architecture));
        await DeployAsync(resolve: ResolveImage.Changed);
        Assert.Equal(("r.example/a:latest@sha256:d1", 1), (Web.ContainerSpec!.Image, _cluster.Resolved.Count));
        _files.With("compose.yaml", "services: {web: {image: \"r.example/a:2\", network_mode: none}}");
        await DeployAsync(resolve: ResolveImage.Changed);
        Assert.Equal(("r.example/a:2@sha256:d1", 2), (Web.ContainerSpec!.Image, _cluster.Resolved.Count));
    }

    [Fact]
    public async Task Image_that_no_registry_has_is_named_once()
    {
        var service = $"{{image: {FakeCluster.Missing}, network_mode: none}}";
        _files.With("compose.yaml", $"services: {{a: {service}, b: {service}}}");
        var warnings = new List<string>();
        var options = new DeployOptions(Prune: false, ResolveImage.Always, _ => null, WithRegistryAuth: false) { AsDocker = true };
        await new StackDeployment(_cluster.Client, _files.Convert(), options, _output.Add, warnings.Add).DeployAsync(default);
        Assert.Contains("could not be accessed on a registry", Assert.Single(warnings), StringComparison.Ordinal);
        Assert.Equal(2, _cluster.Services.Count);
    }

    [Fact]
    public async Task Credentials_are_only_passed_to_the_nodes_if_requested()
    {
        _files.With("compose.yaml", "services: {web: {image: \"r.example/a\", network_mode: none}}");
        await DeployAsync(resolve: ResolveImage.Always, withAuth: false);
        Assert.Empty(_cluster.Credentials);
        await DeployAsync(resolve: ResolveImage.Always, withAuth: true);
        Assert.Equal("auth-of-r.example/a", _cluster.Credentials["shop_web"]);
        Assert.Equal(["r.example/a auth-of-r.example/a", "r.example/a auth-of-r.example/a"], _cluster.Resolved);
    }

    [Fact]
    public async Task Services_missing_in_the_files_are_only_removed_by_pruning()
    {
        _files.With("compose.yaml", "services: {web: {image: a, network_mode: none}, old: {image: a, network_mode: none}}");
        await DeployAsync();
        _files.With("compose.yaml", "services: {web: {image: a, network_mode: none}}");
        await DeployAsync();
        Assert.Equal(2, _cluster.Services.Count);
        await DeployAsync(prune: true);
        Assert.Equal(["shop_web"], _cluster.Services.Keys);
    }

    [Fact]
    public async Task Job_runs_again_only_if_it_has_changed()
    {
        const string stack = "services: {web: {image: a, network_mode: none, command: COMMAND, deploy: {mode: replicated-job}}}";
        _files.With("compose.yaml", stack.Replace("COMMAND", "one", StringComparison.Ordinal));
        await DeployAsync();
        await DeployAsync();
        Assert.Null(Web.ForceUpdate);
        _files.With("compose.yaml", stack.Replace("COMMAND", "two", StringComparison.Ordinal));
        await DeployAsync();
        Assert.Equal(1UL, Web.ForceUpdate);
        await DeployAsync();
        Assert.Equal(1UL, Web.ForceUpdate);
    }

    [Theory]
    [InlineData("tls-mail.example.com")]
    [InlineData("tls-mail.example.com-0deleted")]
    public async Task Certificate_of_a_site_is_found_under_a_name_that_outlasts_its_renewals(string name)
    {
        _files.With(
            "compose.yaml",
            "services: {web: {image: a, network_mode: none, secrets: [tls]}}\nsecrets: {tls: {external: true, name: " + name + "}}"
        );
        Issue("mail.example.com.au");
        Assert.Contains("deploy the site first", (await Assert.ThrowsAsync<ComposeException>(() => DeployAsync())).Message);

        Issue("mail.example.com");
        await DeployAsync();

        var mounted = Assert.Single(Web.ContainerSpec!.Secrets!);
        Assert.Equal(("tls-mail.example.com-1current", "tls"), (mounted.SecretName, mounted.File!.Name));

        void Issue(string host)
        {
            var labels = new Dictionary<string, string?> { ["swarm.http.certificate"] = host, ["swarm.http.acme"] = "https://ca.test/" };
            _cluster.Secrets.Add($"tls-{host}-1current", new() { Name = $"tls-{host}-1current", Labels = labels });
        }
    }

    [Theory]
    [InlineData("none", "shop_none")]
    [InlineData("staff", "none")]
    public async Task Label_for_users_names_a_secret_with_the_key_none_if_there_is_one(string key, string label)
    {
        const string web = "{image: a, network_mode: none, deploy: {labels: {swarm.http: a.test, swarm.http.users: none}}}";
        _files.With("compose.yaml", $"services: {{web: {web}}}\nsecrets: {{{key}: {{file: ./users}}}}").With("users", "ann:tea");
        await DeployAsync();
        Assert.Equal(label, _cluster.Services["shop_web"].Spec!.Labels!["swarm.http.users"]);
    }

    [Fact]
    public async Task External_objects_must_exist()
    {
        _files.With("compose.yaml", "services: {web: {image: a, networks: [net]}}\nnetworks: {net: {external: true}}");
        Assert.Contains(
            "network \"net\" is declared as external",
            (await Assert.ThrowsAsync<ComposeException>(() => DeployAsync())).Message,
            StringComparison.Ordinal
        );
        _files.With("compose.yaml", "services: {web: {image: a, network_mode: none, secrets: [key]}}\nsecrets: {key: {external: true}}");
        Assert.Equal("secret not found: key", (await Assert.ThrowsAsync<ComposeException>(() => DeployAsync())).Message);
        Assert.Empty(_cluster.Services);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("ipam: {config: [{subnet: 'fd00:2::/64'}]}", null)]
    [InlineData("enable_ipv6: true, ipam: {config: [{subnet: 'FD00:0:0:0001:0::/64'}]}", "enable_ipv6")]
    [InlineData("driver_opts: {encrypted: ''}", "driver_opts.encrypted")]
    [InlineData("internal: true, attachable: true, enable_ipv6: true", "internal, attachable, enable_ipv6")]
    [InlineData("ipam: {config: [{subnet: 10.9.0.0/24}]}", "ipam")]
    [InlineData("labels: {team: a}, ipam: {config: [{subnet: 10.8.0.0/24, gateway: 10.8.0.1}]}", null)]
    [InlineData("driver: macvlan, labels: {team: b}", "driver, labels.team")]
    [InlineData("ipam: {config: [{subnet: 10.8.0.0/24, gateway: 10.8.0.254}]}", "ipam")]
    [InlineData("ipam: {config: [{subnet: 10.8.0.0/24, ip_range: 10.8.0.0/25}]}", "ipam")]
    [InlineData("ipam: {config: [{subnet: 10.8.0.0/24, aux_addresses: {router: 10.8.0.9}}]}", "ipam")]
    [InlineData("ipam: {options: {a: b}}", "ipam.options.a")]
    [InlineData("", null, "shared")]
    [InlineData("attachable: false, enable_ipv6: false", "attachable, enable_ipv6", "open")]
    public async Task Settings_that_an_existing_network_lacks_get_a_warning(string settings, string? keys, string name = "old")
    {
        _files.With(
            "compose.yaml",
            "services: {web: {image: a, networks: [net]}}\nnetworks: {net: {name: " + name + ", " + settings + "}}"
        );
        var (warnings, options) = (new List<string>(), new DeployOptions(false, ResolveImage.Never, _ => "", false) { AsDocker = true });

        await new StackDeployment(_cluster.Client, _files.Convert(), options, _output.Add, warnings.Add).DeployAsync(
            CancellationToken.None
        );

        string[] expected = keys is null ? [] : [$"network {name} exists, so these settings have no effect: {keys}"];
        Assert.Equal(expected, warnings.Select(warning => warning.Split(". To apply")[0]));
    }

    [Theory]
    [InlineData("name: old, internal: true", "(internal: true)", "choose another name")]
    [InlineData("name: old, driver_opts: {encrypted: ''}", "(driver_opts.encrypted)", "choose another name")]
    [InlineData("name: open, attachable: false", "(attachable: false)", "swarm stack rm shop")]
    [InlineData("name: old, external: true, internal: true", "(internal: true)", "create the external network again")]
    public async Task Isolation_that_an_existing_network_lacks_is_refused(string settings, string lacking, string remedy)
    {
        _files.With("compose.yaml", "services: {web: {image: a, networks: [net]}}\nnetworks: {net: {" + settings + "}}");
        var existing = await _cluster.Client.NetworksAsync(CancellationToken.None);

        var problems = await NetworkChanges.ProblemsAsync(_cluster.Client, _files.Convert(), existing, CancellationToken.None);

        var problem = Assert.Single(problems);
        Assert.Contains(lacking, problem, StringComparison.Ordinal);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Engine_without_records_is_refused_before_anything_changes()
    {
        _files.With("compose.yaml", "services: {web: {image: a, network_mode: none}}");
        var options = new DeployOptions(Prune: false, ResolveImage.Never, _ => null, WithRegistryAuth: false);
        var deployment = new StackDeployment(_cluster.Client, _files.Convert(), options, _output.Add, _output.Add);
        var refusal = await Assert.ThrowsAsync<ComposeException>(() => deployment.DeployAsync(default));
        Assert.Contains("`docker stack deploy`", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_cluster.Services);
    }

    [Theory]
    [InlineData("web")]
    [InlineData("shop_web")]
    public void Named_service_brings_its_jobs_and_only_what_they_need(string name)
    {
        _files.With(
            "compose.yaml",
            """
            services:
              web:
                image: a
                networks: [front]
                depends_on: {migrate: {condition: service_completed_successfully}, db: {condition: service_started}}
              migrate:
                image: a
                configs: [schema]
                networks: [front]
                depends_on: {save: {condition: service_completed_successfully}}
                deploy: {mode: replicated-job}
              save: {image: a, networks: [front], deploy: {mode: replicated-job}}
              db: {image: a, networks: [back], configs: [tuning]}
            networks: {front: {}, back: {}}
            configs: {schema: {content: a}, tuning: {content: b}}
            """
        );
        var selected = ServiceSelection.Of(_files.Convert(), [name]);
        Assert.Equal(["save", "migrate", "web"], selected.Services.Select(service => service.Key));
        Assert.Equal(("front", "schema"), (Assert.Single(selected.Networks).Key, Assert.Single(selected.Configs).Key));
        var refusal = Assert.Throws<ComposeException>(() => ServiceSelection.Of(_files.Convert(), [name, "wbe"]));
        Assert.EndsWith("choose among db, migrate, save, web", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejected_image_is_refused_before_anything_is_created()
    {
        _files.With("compose.yaml", "{services: {web: {image: a, configs: [site]}}, configs: {site: {content: a}}}");
        _cluster.Check = new([], [new ServiceChange("shop_web", ["Image"], true, [], Rejection: "it was rolled back")]);
        var stack = Conversion.StackConversion.ConvertWithBuilds(_files.Load());
        var options = new DeployOptions(Prune: false, ResolveImage.Never, _ => null, WithRegistryAuth: false);
        var deployment = new StackDeployment(_cluster.Client, stack, options, _output.Add, _output.Add);

        var refusal = await Assert.ThrowsAsync<ComposeException>(() => deployment.DeployAsync(CancellationToken.None));

        Assert.Equal("it was rolled back", refusal.Message);
        Assert.Empty(_cluster.Configs);
        Assert.DoesNotContain("Creating network shop_default", _output);
    }

    private TaskSpec Web => _cluster.Services["shop_web"].Spec!.TaskTemplate!;

    private async Task DeployAsync(bool prune = false, ResolveImage resolve = ResolveImage.Never, bool withAuth = false) =>
        await new StackDeployment(
            _cluster.Client,
            _files.Convert(),
            new DeployOptions(prune, resolve, image => "auth-of-" + image, withAuth) { AsDocker = true },
            _output.Add,
            warning => Assert.Fail(warning)
        ).DeployAsync(CancellationToken.None);
}
