using Swarm.Compose.Conversion;

namespace Swarm.Compose.Tests;

/// <summary>Keys whose meaning under Compose differs from that in docker's stacks.</summary>
public sealed class ComposeMeaningTests : IDisposable
{
    private readonly Files _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Names_become_aliases_unless_they_stand_for_several_services()
    {
        var stack = Convert(
            """
            services:
              db: {image: x, container_name: shop-db, hostname: dbhost}
              cache: {image: x, hostname: "{{.Node.ID}}", links: ["db:store"]}
              web: {image: x, hostname: cache, links: ["db:database", "cache:store"]}
            """
        );

        Assert.Equal(
            ["db shop-db dbhost database", "cache", "web"],
            stack.Services.Select(service => string.Join(' ', service.Spec.TaskTemplate!.Networks![0].Aliases!))
        );
        Assert.Equal(2, stack.Warnings.Count(warning => warning.Contains("ignoring the link store", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("wget -q http://db/health", true)]
    [InlineData("curl db:80/", true)]
    [InlineData("pg_isready --host=db", true)]
    [InlineData("pg_isready -U db", false)]
    [InlineData("psql postgres://db:word@localhost/db", false)]
    public void A_service_whose_health_check_connects_to_its_name_is_found_while_it_starts(string test, bool isFound)
    {
        var stack = Convert($"services: {{db: {{image: x, healthcheck: {{test: '{test}'}}}}}}");

        Assert.Equal(isFound, stack.Services[0].Spec.Labels!.ContainsKey("swarm.discovery"));
    }

    [Theory]
    [InlineData(false, "shop-web")]
    [InlineData(true, "shop-web named")]
    public void A_service_that_names_its_image_is_built_only_on_request(bool buildsAll, string images) =>
        Assert.Equal(
            images.Split(' '),
            Convert("services: {web: {build: .}, api: {build: ., image: named}}", buildsAll).Builds.Select(build => build.Image)
        );

    [Fact]
    public void One_run_lists_all_refused_keys()
    {
        var error = Files.ErrorOf(() =>
            Convert("services:\n  a: {image: x, pid: host, ports: ['10.0.0.1:1:1']}\n  b: {image: x, typo: 1}")
        );

        Assert.Matches(@"^.*:2: services.a.pid: .*\n.*:2: services.a.ports.*\n.*:3: services.b.typo: unknown key$", error);
    }

    [Fact]
    public void A_no_break_space_is_named() =>
        Assert.Contains(
            "line 3 has a no-break space",
            Files.ErrorOf(() => Convert("services:\n  a:\n    image:\u00A0x\n    user: y\n")),
            StringComparison.Ordinal
        );

    private Stack Convert(string compose, bool buildsAll = false) =>
        StackConversion.ConvertWithBuilds(_files.With("compose.yaml", compose).Load(), _ => buildsAll);
}
