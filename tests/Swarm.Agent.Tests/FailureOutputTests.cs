using Swarm.Model;

namespace Swarm.Agent.Tests;

public sealed class FailureOutputTests
{
    private static readonly SwarmTask Plain = new() { ServiceId = "id", ServiceName = "web" };

    [Fact]
    public void Last_lines_are_joined() => Assert.Equal("b | c | d", FailureOutput.Of("a\nb\r\n\nc\nd\n", Plain, TaskObstacle.None));

    [Theory]
    [InlineData("Password=hunter22", "for its output, run `swarm service logs web`")]
    [InlineData("\n", "")]
    public void Task_with_a_secret_points_to_its_log_if_that_has_something(string output, string expected)
    {
        var task = Plain with { Spec = new() { Container = new() { Secrets = [new()] } } };

        Assert.Equal(expected, FailureOutput.Of(output, task, TaskObstacle.None));
    }

    [Fact]
    public void Health_check_of_a_task_with_a_secret_is_masked_or_else_withheld()
    {
        const string output = "login with hunter22 failed (health check, status 1)";
        var task = Plain with { Spec = new() { Container = new() { Secrets = [new()] } } };
        Secret[] secrets = [new() { Data = "hunter22\n"u8.ToArray() }];

        Assert.Equal("login with *** failed (health check, status 1)", FailureOutput.Of(output, task, TaskObstacle.Unhealthy, secrets));
        Assert.StartsWith("the health check's output is", FailureOutput.Of(output, task, TaskObstacle.Unhealthy), StringComparison.Ordinal);
    }

    [Fact]
    public void Task_whose_spec_is_unknown_shows_nothing() => Assert.Empty(FailureOutput.Of("hunter22", new(), TaskObstacle.None));
}
