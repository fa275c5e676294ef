using System.Text;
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

    [Theory]
    [InlineData("""{"user":"app","password":"hunter22"}""", "hunter22")]
    [InlineData("""{"password": "p@ss:w0rd"}""", "p@ss:w0rd")]
    [InlineData("# the password of the database\ndatabase:\n  password: hunter22", "hunter22")]
    [InlineData("requirepass hunter22", "hunter22")]
    [InlineData("db:5432:shop:app:hun@ter", "hun@ter")]
    [InlineData("postgres://app:hunter22@db/shop", "hunter22")]
    public void Part_of_a_secret_is_masked_and_its_keys_are_not(string secret, string password)
    {
        var task = Plain with { Spec = new() { Container = new() { Secrets = [new()] } } };
        Secret[] secrets = [new() { Data = Encoding.UTF8.GetBytes(secret) }];

        var shown = FailureOutput.Of($"database refuses password {password}", task, TaskObstacle.Unhealthy, secrets);

        Assert.Equal("database refuses password ***", shown);
    }

    [Fact]
    public void Task_whose_spec_is_unknown_shows_nothing() => Assert.Empty(FailureOutput.Of("hunter22", new(), TaskObstacle.None));
}
