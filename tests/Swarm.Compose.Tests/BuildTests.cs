using Swarm.Compose.Conversion;

namespace Swarm.Compose.Tests;

public sealed class BuildTests : IDisposable
{
    private readonly Files _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Service_without_an_image_runs_the_build_of_a_folder_beside_its_own_file()
    {
        _files.With("compose.yaml", "include: [part/compose.yaml]").With("part/compose.yaml", "services: {Web: {build: src}}");
        var stack = Convert();
        var build = Assert.Single(stack.Builds);
        Assert.Equal(("shop-web", "shop-web"), (build.Image, stack.Services[0].Spec.TaskTemplate!.ContainerSpec!.Image));
        Assert.Equal(["--", $"{_files.Root}/part/src"], build.Arguments);
        Assert.Empty(stack.Warnings);
    }

    [Fact]
    public void Values_of_arguments_and_secrets_are_variables_unless_they_would_change_one()
    {
        _files.Variables["OWN"] = "mine";
        _files.Variables["KEY"] = "s3cret";
        _files.With(
            "compose.yaml",
            """
            services:
              web:
                image: web:1
                build:
                  context: app
                  dockerfile: other/Dockerfile
                  target: final
                  args: [TOKEN=abc, OWN, UNSET, PATH=/opt]
                  additional_contexts: [lib=./lib, base=docker-image://busybox]
                  secrets: [key]
            secrets: {key: {environment: KEY}}
            """
        );
        var build = Assert.Single(Convert().Builds);
        Assert.Equal(
            "--file=@/app/other/Dockerfile --target=final --build-arg=TOKEN --build-arg=OWN --build-arg=PATH=/opt "
                + "--build-context=lib=@/lib --build-context=base=docker-image://busybox --secret=id=key,env=KEY -- @/app",
            string.Join(' ', build.Arguments).Replace(_files.Root, "@", StringComparison.Ordinal)
        );
        Assert.Equal(["KEY=s3cret", "OWN=mine", "TOKEN=abc"], build.Variables.Select(pair => $"{pair.Key}={pair.Value}").Order());
    }

    [Theory]
    [InlineData("privileged: true", "not supported")]
    [InlineData("dokerfile: x", "unknown key")]
    [InlineData("dockerfile: x, dockerfile_inline: y", "cannot be combined")]
    [InlineData("additional_contexts: {a: 'service:db'}", "must be a folder")]
    public void Build_that_would_be_different_is_refused(string keys, string error)
    {
        _files.With("compose.yaml", "services: {web: {build: {" + keys + "}}}");
        Assert.Contains(error, Files.ErrorOf(() => Convert()), StringComparison.Ordinal);
    }

    private Stack Convert() => StackConversion.ConvertWithBuilds(_files.Load());
}
