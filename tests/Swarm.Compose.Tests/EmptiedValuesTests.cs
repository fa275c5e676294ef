using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;

namespace Swarm.Compose.Tests;

public sealed class EmptiedValuesTests : IDisposable
{
    private readonly Files _files = new Files().With(".env", "URL=db://app:${PW}@db").With("web.env", "A=x${PW}").With("bare.env", "PW");

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("environment: {A: '${PW}'}", "environment.A")]
    [InlineData("environment: ['A=db://app:$PW@db']", "environment.A")]
    [InlineData("environment: {A: '${URL}'}", "environment.A")]
    [InlineData("environment: [PW]", "environment.PW")]
    [InlineData("environment: [URL]", "environment.URL")]
    [InlineData("env_file: web.env", "environment.A")]
    [InlineData("env_file: bare.env", "environment.PW")]
    [InlineData("command: 'run --password=$PW'", "command", "Args")]
    [InlineData("volumes: ['/srv/$PW/data:/data']", "volumes.", "Mounts")]
    [InlineData("deploy: {labels: {a.b: '$PW'}}", "deploy.labels.a.b", "Labels.a.b")]
    [InlineData("configs: [site]", "configs.site.content", "Configs")]
    public void Value_of_a_deployed_service_is_not_lost(string keys, string setting, string field = "Image")
    {
        _files.Variables["PW"] = "hunter22";
        var deployed = Convert(keys);
        _files.Variables.Clear();

        var problems = Problems(Convert(keys), deployed, field);

        var start = $"variable PW is not set, so service shop_web would lose what it has in {setting}";
        Assert.Contains(problems, problem => problem.StartsWith(start, StringComparison.Ordinal));
        Assert.All(problems, problem => Assert.Contains("${PW:-}", problem, StringComparison.Ordinal));
        Assert.All(problems, problem => Assert.DoesNotContain("hunter22", problem, StringComparison.Ordinal));
    }

    [Fact]
    public void Variable_that_was_unset_before_allows_an_unrelated_change()
    {
        const string keys = "environment: {A: '$PW', B: '${URL}', PW: null}, command: 'run $PW'";
        Assert.Empty(Problems(Convert(keys + ", user: app"), Convert(keys), "User"));
    }

    [Theory]
    [InlineData("environment: {A: '${PW:-}'}")]
    [InlineData("environment: {A: old, B: '$PW'}")]
    [InlineData("env_file: web.env, environment: {A: other}")]
    public void Empty_default_and_new_or_overridden_variable_are_allowed(string keys) =>
        Assert.Empty(Problems(Convert(keys), Convert("environment: {A: old}"), "Env.A"));

    [Theory]
    [InlineData("key_of_tomorrow", 1)]
    [InlineData("build", 0)]
    [InlineData("cpu_shares", 0)]
    public void Unknown_setting_may_be_the_cause_of_any_change(string key, int problems)
    {
        var stack = Convert("user: app");
        Assert.Equal(problems, Problems(stack with { UnsetOf = _ => [new UnsetUse("services.web", [key], "PW")] }, stack, "User").Count);
    }

    private static List<string> Problems(Stack stack, Stack deployed, string field)
    {
        var plan = new StackPlan(
            stack,
            [new Service { ID = "web", Spec = deployed.Services[0].Spec }],
            false,
            [],
            new FilePlan("secret", stack.Name, stack.Secrets, [], []),
            new FilePlan("config", stack.Name, stack.Configs, [], []),
            null
        )
        {
            Warnings = [],
        };
        return [.. EmptiedValues.Problems(plan, [new ServiceChange("shop_web", [field], true, [], [])])];
    }

    private Stack Convert(string keys) =>
        _files.With("compose.yaml", "services: {web: {image: a, " + keys + "}}\nconfigs: {site: {content: 'key $PW'}}").Convert();
}
