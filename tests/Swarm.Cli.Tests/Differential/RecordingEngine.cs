using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Swarm.Cli.Tests.Differential;

/// <summary>A manager with a few fixed objects. It accepts every change and makes none, so each command line sees the same state.</summary>
internal static partial class RecordingEngine
{
    private const string Id = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
        Digest = "sha256:" + Id,
        Meta = """ "Version":{"Index":7},"CreatedAt":"2024-05-06T07:08:09.5Z","UpdatedAt":"2024-05-06T07:08:09.5Z" """;

    private static readonly string[] NetworkNames = ["front", "back", "extra"],
        PayloadNames = ["key", "cert"];

    private static readonly Dictionary<string, string> Specs = new()
    {
        ["plain"] = """
            "TaskTemplate":{"ContainerSpec":{"Image":"app:1"},"Resources":{"Limits":{},"Reservations":{}},"Placement":{}},
            "Mode":{"Replicated":{"Replicas":2}}
            """,
        ["job"] = """
            "TaskTemplate":{"ContainerSpec":{"Image":"app:1"},"Resources":{"Limits":{},"Reservations":{}},"Placement":{}},
            "Mode":{"ReplicatedJob":{"MaxConcurrent":1,"TotalCompletions":2}}
            """,
        ["rich"] = """
            "Labels":{"a":"1","b":"2"},
            "TaskTemplate":{
              "ContainerSpec":{
                "Image":"app:1","Labels":{"a":"1"},"Command":["init"],"Args":["serve"],"Hostname":"h","Env":["A=1","B=2"],"Dir":"/srv",
                "User":"7","Groups":["10","20"],"Init":false,"StopSignal":"SIGINT","StopGracePeriod":3000000000,"OomScoreAdj":5,
                "Mounts":[{"Type":"volume","Source":"data","Target":"/a"},{"Type":"bind","Source":"/etc","Target":"/b","ReadOnly":true}],
                "Healthcheck":{"Test":["CMD-SHELL","true"],"Interval":9000000000,"Retries":2},
                "Hosts":["10.0.0.5 db","10.0.0.6 db","10.0.0.7 cache kv"],
                "DNSConfig":{"Nameservers":["10.0.0.1"],"Search":["a.test"],"Options":["ndots:2"]},
                "Secrets":[{"File":{"Name":"key","UID":"0","GID":"0","Mode":292},"SecretID":"id-key","SecretName":"key"}],
                "Configs":[{"File":{"Name":"key","UID":"0","GID":"0","Mode":292},"ConfigID":"id-key","ConfigName":"key"}],
                "Sysctls":{"net.a":"1"},"CapabilityAdd":["CAP_NET_ADMIN"],"CapabilityDrop":["CAP_CHOWN"],
                "Ulimits":[{"Name":"nofile","Soft":10,"Hard":20}]},
              "Resources":{
                "Limits":{"NanoCPUs":500000000,"MemoryBytes":33554432,"Pids":9},
                "Reservations":{"NanoCPUs":250000000,"GenericResources":[{"DiscreteResourceSpec":{"Kind":"gpu","Value":1}}]}},
              "RestartPolicy":{"Condition":"on-failure","Delay":1000000000,"MaxAttempts":4},
              "Placement":{
                "Constraints":["node.role==worker"],"Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}}],"MaxReplicas":4},
              "Networks":[{"Target":"id-front"}],"LogDriver":{"Name":"json-file","Options":{"max-size":"1m"}},"ForceUpdate":3},
            "Mode":{"Replicated":{"Replicas":2}},
            "UpdateConfig":{"Parallelism":2,"FailureAction":"rollback","Monitor":7000000000,"Order":"start-first"},
            "EndpointSpec":{"Mode":"vip","Ports":[
              {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"},
              {"Protocol":"udp","TargetPort":53,"PublishedPort":53,"PublishMode":"ingress"}]}
            """,
    };

    private const string Image = $$"""
        {"Id":"{{Digest}}","RepoTags":["app:1"],"RepoDigests":["app@{{Digest}}"],"Created":1700000000,"Size":4260000,"SharedSize":0,
         "Containers":1}
        """;

    private const string Container = $$"""
        {"Id":"{{Id}}","Names":["/web"],"Image":"app:1","Command":"serve","Created":1700000000,"State":"running","Status":"Up","SizeRw":9}
        """;

    private const string Volume = """{"Name":"data","Driver":"local","Scope":"local","UsageData":{"Size":9,"RefCount":1}}""";

    private const string Node = $$$"""
        {"ID":"id-node",{{{Meta}}},"Spec":{"Role":"manager","Availability":"active","Labels":{"a":"1"}},"Description":{"Hostname":"m1"}}
        """;

    private const string RunningTask = $$$"""
        {"ID":"task456789012345",{{{Meta}}},"ServiceID":"id-rich","NodeID":"id-node","Slot":1,"DesiredState":"running",
         "Status":{"Timestamp":"2024-05-06T07:08:09Z","State":"running"}}
        """;

    private const string Deployment = """
        {"ID":"d","Number":2,"Kind":"rollback","Author":"","Message":"","Outcome":"completed","Cause":"","Undoes":[1],"Services":[]}
        """;

    public static Task<FakeEngine> StartAsync() => FakeEngine.StartAsync(AnswerAsync);

    /// <summary>Removes the API version from a path.</summary>
    public static string Unversioned(string path) => Version().Replace(path, "");

    private static async Task AnswerAsync(HttpContext context)
    {
        var path = Unversioned(context.Request.Path.Value!).Split('/')[1..];
        context.Response.Headers["Api-Version"] = "1.50";
        context.Response.Headers["OSType"] = "linux";
        if (context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true } upgrade)
        {
            await (await upgrade.UpgradeAsync()).DisposeAsync();
            return;
        }

        if (path is ["exec", _, "start"])
        {
            context.Response.Headers.Connection = "close";
            context.Response.ContentLength = 0;
            return;
        }

        var json = context.Request.Method is "GET" or "HEAD" ? Find(path, context.Request.QueryString.Value ?? "") : Change(path);
        context.Response.StatusCode = json is null ? StatusCodes.Status404NotFound : StatusCodes.Status200OK;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(json?.ReplaceLineEndings(" ") ?? $$"""{"message":"{{path[^1]}} not found"}""");
    }

    private static string? Find(string[] path, string query) =>
        path switch
        {
            ["events"] => """{"Type":"container","Action":"start","Actor":{"ID":"web"}}""",
            ["_ping"] or [_, _, "logs" or "export"] or ["images", "get"] => "",
            ["info"] => """{"OSType":"linux","Swarm":{"NodeID":"id-node","LocalNodeState":"active","ControlAvailable":true}}""",
            ["version"] => """{"Version":"1"}""",
            ["system", "df"] => $$"""{"LayersSize":9,"Images":[{{Image}}],"Containers":[{{Container}}],"Volumes":[{{Volume}}]}""",
            ["distribution", .., "json"] when !path.Contains("missing:latest") =>
                $$"""{"Descriptor":{"digest":"{{Digest}}"},"Platforms":[{"architecture":"amd64","os":"linux"}]}""",
            ["containers", "json"] => $"[{Container}]",
            ["containers", _, "json"] => $$"""{"Id":"{{Id}}","State":{"Running":true},"Config":{"OpenStdin":true},"HostConfig":{} }""",
            ["exec", _, "json"] => """{"ExitCode":0}""",
            ["images", "json"] => $"[{Image}]",
            ["images", "search"] => """[{"name":"app","description":"A description that is longer than the column that shows it"}]""",
            ["images", _, "json"] => $$"""{"Id":"{{Digest}}"}""",
            ["images", _, "history"] => $$"""[{"Id":"{{Digest}}","Created":1700000000,"CreatedBy":"RUN true","Size":4260000}]""",
            ["volumes"] => $$"""{"Volumes":[{{Volume}}]}""",
            ["volumes", _] => Volume,
            ["networks"] when query.Contains("namespace", StringComparison.Ordinal) => "[]",
            ["networks"] => $"[{string.Join(',', NetworkNames.Append("with-a-long-name").Select(Network))}]",
            ["networks", var name] => NetworkNames.Where(known => name == known || name == "id-" + known).Select(Network).FirstOrDefault(),
            ["secrets" or "configs"] when query.Contains("namespace", StringComparison.Ordinal) => "[]",
            ["secrets" or "configs"] => $"[{string.Join(',', PayloadNames.Select(Payload))}]",
            ["secrets" or "configs", var name] => Payload(name),
            ["services", _, "history"] => """[{"Revision":1,"CreatedAt":"2024-01-01T00:00:00Z","Author":"","Changes":[],"Outcome":""}]""",
            ["services", _, "why"] => """[{"Tasks":["rich.1"],"Node":"m1","Text":"rich.1 is on m1","Lacks":[],"Remedies":[]}]""",
            ["swarm", "stacks", _, "deployments"] => $$"""{"IsRecording":true,"Deployments":[{{Deployment}}]}""",
            ["swarm", "data"] =>
                """{"Data":[{"Kind":"volume","ID":"db~1","Name":"db","NeededBy":[],"Node":"w1","Remains":"nothing","RemainsOn":[]}]}""",
            ["services"] when query.Contains("%3Dnew", StringComparison.Ordinal) => "[]",
            ["services"] when query.Contains("%3Dshop", StringComparison.Ordinal) =>
                $"[{Service("plain", "shop_web")},{Service("rich", "shop_old")}]",
            ["services"] => $"[{Service("rich", "rich")}]",
            ["services", var name] when Specs.ContainsKey(name.Replace("id-", "")) => Service(
                name.Replace("id-", ""),
                name.Replace("id-", "")
            ),
            ["tasks"] => $"[{RunningTask}]",
            ["nodes"] => $"[{Node}]",
            ["nodes", _] => Node,
            ["swarm"] => $$"""{"ID":"c",{{Meta}},"Spec":{"EncryptionConfig":{"AutoLockManagers":true} },"JoinTokens":{"Worker":"w"} }""",
            ["swarm", "unlockkey"] => """{"UnlockKey":"k"}""",
            _ => null,
        };

    private static string? Change(string[] path) =>
        path switch
        {
            ["swarm", "stacks", _, "rollback"] => $$"""{"Deployment":{{Deployment}},"Warnings":[]}""",
            ["swarm", "dry-run"] => """{"Tasks":[],"Data":[],"Outages":[],"Lines":[{"Text":"none"}],"Warnings":[]}""",
            ["swarm", "stack", "check"] => """{"Refusals":[],"Services":[]}""",
            ["networks", "nowhere"] => null,
            ["swarm", "init"] => "\"id-node\"",
            ["images", "create" or "load"] or ["images", .., "push"] => """{"status":"done"}""",
            ["images", not "prune"] => """[{"Untagged":"app:1"}]""",
            ["nodes", "prune"] => "[]",
            ["services" or "secrets" or "configs", "create"] => """{"ID":"id-job"}""",
            _ => $$"""{"Id":"{{Id}}","Name":"data","StatusCode":0}""",
        };

    private static string Service(string spec, string name) =>
        $$"""{"ID":"id-{{spec}}",{{Meta}},"Spec":{"Name":"{{name}}",{{Specs[spec]}} } }""";

    private static string Network(string name) => $$"""{"Id":"id-{{name}}","Name":"{{name}}","Driver":"overlay","Scope":"swarm"}""";

    private static string Payload(string name) => $$"""{"ID":"id-{{name}}",{{Meta}},"Spec":{"Name":"{{name}}","Data":"Ywo="} }""";

    [GeneratedRegex(@"^/v[\d.]+")]
    private static partial Regex Version();
}
