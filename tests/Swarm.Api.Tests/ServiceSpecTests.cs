using System.Net;
using System.Text.Json;
using Swarm.Model;

namespace Swarm.Api.Tests;

/// <summary>Which fields of a service spec are stored for which API version, and which tasks are listed.</summary>
public sealed class ServiceSpecTests
{
    private const string Full = """
        {"Name":"web","Mode":{"Replicated":{"Replicas":2}},"TaskTemplate":{"ContainerSpec":{"Image":"busybox","Sysctls":{"a":"b"},"CapabilityAdd":["CAP_NET_ADMIN"],
        "Ulimits":[{"Name":"nofile","Soft":1,"Hard":2}],"OomScoreAdj":7,"Healthcheck":{"StartInterval":1000000},"Privileges":{"NoNewPrivileges":true},
        "Mounts":[{"Type":"bind","Source":"/a","Target":"/b","ReadOnly":true,"BindOptions":{"ReadOnlyForceRecursive":true,"Propagation":"rprivate"}},
        {"Type":"bind","Source":"/c","Target":"/d","ReadOnly":true,"BindOptions":{"ReadOnlyNonRecursive":true}},
        {"Type":"tmpfs","Target":"/t","TmpfsOptions":{"SizeBytes":65536,"Options":[["noexec"],["uid","7"]]}}]},
        "Resources":{"Limits":{"Pids":9}},"Placement":{"MaxReplicas":3}}}
        """;

    /// <summary>The scenario membership-storm found this with the seeds 101 and 102.</summary>
    [Fact]
    public async Task Stored_update_succeeds_although_the_manager_is_demoted_before_it_answers()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Full, HttpStatusCode.Created);
        var version = host.Store.View.Services.Single().Meta.Version;
        host.Node.IsDemoted = view => view.Services.Single().Meta.Version > version;

        await host.PostAsync($"/services/web/update?version={version}", Full.Replace("busybox", "next", StringComparison.Ordinal));

        Assert.Null(host.Node.Store);
    }

    [Fact]
    public async Task All_mount_options_are_returned()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Full, HttpStatusCode.Created);
        var mounts = (await host.GetAsync("/services/web"))
            .GetProperty("Spec")
            .GetProperty("TaskTemplate")
            .GetProperty("ContainerSpec")
            .GetProperty("Mounts");
        using var sent = JsonDocument.Parse(Full);
        var expected = sent.RootElement.GetProperty("TaskTemplate").GetProperty("ContainerSpec").GetProperty("Mounts");
        Assert.True(JsonElement.DeepEquals(expected, mounts), mounts.ToString());
    }

    /// <summary>
    /// <c>docker service update --limit-pids</c> and <c>--replicas-max-per-node</c> modify the received objects and panic
    /// if these are missing.
    /// </summary>
    [Fact]
    public async Task Missing_limits_and_placement_are_returned_as_empty_objects()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync(
            "/services/create",
            """{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"},"Resources":{"Limits":{},"Reservations":{}}}}""",
            HttpStatusCode.Created
        );
        var task = (await host.GetAsync("/services/web")).GetProperty("Spec").GetProperty("TaskTemplate");
        Assert.Equal("""{"Limits":{},"Reservations":{}}""", task.GetProperty("Resources").GetRawText());
        Assert.Equal("{}", task.GetProperty("Placement").GetRawText());
    }

    [Theory]
    [InlineData("1.39", false, false, false, false)]
    [InlineData("1.40", true, false, false, false)]
    [InlineData("1.41", true, true, false, false)]
    [InlineData("1.44", true, true, true, false)]
    [InlineData("1.46", true, true, true, true)]
    public async Task Fields_newer_than_the_api_version_of_the_client_are_ignored(
        string version,
        bool sysctls,
        bool capabilities,
        bool privileges,
        bool score
    )
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync($"/v{version}/services/create", Full, HttpStatusCode.Created);
        var task = host.Store.View.Services.FindByName("web")!.Spec.Task;
        Assert.Equal(sysctls, !task.Container.Sysctls.IsEmpty);
        Assert.Equal(sysctls ? 3ul : 0, task.Placement.MaxReplicasPerNode);
        Assert.Equal(capabilities, !task.Container.CapabilityAdd.IsEmpty && !task.Container.Ulimits.IsEmpty);
        Assert.Equal(capabilities ? 9 : 0, task.PidsLimit);
        Assert.Equal(
            privileges,
            task.Container.Healthcheck!.StartInterval > TimeSpan.Zero && task.Container.Privileges?.NoNewPrivileges == true
        );
        Assert.Equal(score ? 7 : 0, task.Container.OomScoreAdj);
        Assert.Equal(score, !task.Container.Mounts[2].TmpfsOptions.IsEmpty);
    }

    [Fact]
    public async Task Job_from_a_client_without_job_support_becomes_a_replicated_service()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync(
            "/v1.40/services/create",
            """{"Name":"j","Mode":{"GlobalJob":{}},"TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}}""",
            HttpStatusCode.Created
        );
        Assert.Equal(ServiceMode.Replicated, host.Store.View.Services.FindByName("j")!.Spec.Mode);
    }

    [Fact]
    public async Task All_tasks_have_the_container_runtime()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.CommitAsync(transaction => transaction.Create(new SwarmTask { Id = "t1", ServiceId = "s1" }));
        Assert.Equal(1, (await host.GetAsync("/tasks?filters={\"runtime\":[\"container\"]}")).GetArrayLength());
        Assert.Equal(0, (await host.GetAsync("/tasks?filters={\"runtime\":[\"plugin\"]}")).GetArrayLength());
        Assert.Equal(1, (await host.GetAsync("/tasks")).GetArrayLength());
    }
}
