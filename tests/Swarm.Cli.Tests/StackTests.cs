using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

public sealed class StackTests
{
    [Fact]
    public async Task Remove_lists_the_services_in_order_and_waits_for_their_tasks()
    {
        var polls = 0;
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(
                context.Request.Path.Value!.Split('/')[2] switch
                {
                    "services" when context.Request.Method == "GET" =>
                        """[{"ID":"2","Spec":{"Name":"shop_two"}},{"ID":"1","Spec":{"Name":"shop_one"}}]""",
                    "tasks" => ++polls < 3 ? Task("running") : Task("shutdown"),
                    _ when context.Request.Method == "GET" => "[]",
                    _ => "",
                }
            )
        );
        var run = await ClientRun.OfAsync("docker", ["-H", engine.Client.Endpoint.Text, "stack", "rm", "--detach=false", "shop"]);
        Assert.Equal((0, "Removing service shop_one\nRemoving service shop_two\n"), (run.Status, run.Output));
        Assert.Equal(3, polls);

        static string Task(string state) => "[{\"ID\":\"t\",\"Status\":{\"State\":\"" + state + "\"}}]";
    }

    [Fact]
    public async Task Remove_deletes_the_rest_of_a_stack_without_services()
    {
        await using var engine = await FakeEngine.StartAsync(context =>
            context.Response.WriteAsync(
                context.Request.Method != "GET" ? ""
                : context.Request.Path.Value!.EndsWith("/networks", StringComparison.Ordinal) ? """[{"Id":"n","Name":"shop_default"}]"""
                : "[]"
            )
        );
        var run = await ClientRun.OfAsync("docker", ["-H", engine.Client.Endpoint.Text, "stack", "rm", "shop"]);
        Assert.Equal((0, "Removing network shop_default\n"), (run.Status, run.Output));
        Assert.Equal(("DELETE", "/v1.51/networks/n"), (engine.Requests[^1].Method, engine.Requests[^1].PathAndQuery));
    }

    [Theory]
    [InlineData("image: b:${TAG:-1}\n    user: $$a", "    image: b:${TAG:-1}\n    user: $$a\n")]
    [InlineData("image: b\n    deploy: {replicas: $N}", "      replicas: $N\n")]
    public async Task Config_can_leave_variables_as_they_are(string keys, string part)
    {
        var run = await ClientRun.OfAsync(
            "docker",
            ["stack", "config", "-c", "-", "--skip-interpolation"],
            $"services:\n  w:\n    {keys}\n"
        );
        Assert.Equal((0, ""), (run.Status, run.Error));
        Assert.Contains(part, run.Output);
    }

    [Theory]
    [InlineData("docker", "PW=pa$word #1")]
    [InlineData("swarm", "PW=pa")]
    public async Task Only_docker_keeps_the_text_of_an_env_file(string program, string variable)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, "PW=pa$word #1\n");
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            if (context.Request.Path.Value!.EndsWith("/deployments", StringComparison.Ordinal))
            {
                return context.Response.WriteAsync("""{"Deployments":[],"Warnings":[]}""");
            }

            // It lacks the other extensions, and the image.
            context.Response.StatusCode = context.Request.Path.Value!.Split('/')[2] is "swarm" or "images" ? 404 : 200;
            return context.Response.WriteAsync(context.Request.Method == "GET" ? "[]" : """{"ID":"a","Id":"a"}""");
        });
        string[] words = ["-H", engine.Client.Endpoint.Text, "stack", "deploy", "-d", "--resolve-image=never", "-c", "-", "shop"];
        await ClientRun.OfAsync(program, words, $"services:\n  w:\n    image: b\n    env_file: {file}\n");
        File.Delete(file);
        Assert.Contains(engine.Requests, request => request.Body.Contains($"\"Env\":[\"{variable}\"]", StringComparison.Ordinal));
    }
}
