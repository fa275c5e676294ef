using System.Text;
using Swarm.Compose.Conversion;
using Swarm.Compose.Variables;

namespace Swarm.Compose.Tests;

/// <summary>Files as editors save them, and as people mistype them.</summary>
public sealed class OrdinaryFileTests : IDisposable
{
    private const string Service = "services:\n  web:\n    image: busybox\n";
    private readonly Files _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("compose.yaml")]
    [InlineData(".env")]
    [InlineData("web.env")]
    [InlineData("web.labels")]
    public void File_that_is_not_UTF8_is_refused_with_its_name_and_line(string name)
    {
        _files
            .With("compose.yaml", Service + "    env_file: web.env\n    label_file: web.labels\n")
            .With("web.env", "")
            .With("web.labels", "");
        File.WriteAllText(Path.Combine(_files.Root, name), "# one\n# two\nPW=grüße\n", Encoding.Latin1);
        Assert.EndsWith($"{name}:3: invalid UTF-8: save the file as UTF-8", Files.ErrorOf(() => _files.Convert()));
    }

    [Fact]
    public void Standard_input_that_is_not_UTF8_is_refused()
    {
        var options = _files.Options with { InputBytes = new MemoryStream(Encoding.Latin1.GetBytes(Service + "    user: jörg\n")) };
        Assert.StartsWith("stdin:4: invalid UTF-8", Files.ErrorOf(() => _files.Load(options, "-")));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void Byte_order_mark_selects_the_encoding(string encoding)
    {
        File.WriteAllText(Path.Combine(_files.Root, "web.env"), "PW=grüße\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal(["PW=grüße"], _files.Service("env_file: web.env").Spec.TaskTemplate!.ContainerSpec!.Env);
    }

    [Fact]
    public void UTF16_without_a_mark_is_refused()
    {
        File.WriteAllBytes(Path.Combine(_files.Root, "web.env"), Encoding.Unicode.GetBytes("A=1"));
        Assert.Contains("web.env:1: invalid NUL", Files.ErrorOf(() => _files.Service("env_file: web.env")));
    }

    [Theory]
    [InlineData("    user: \"a\"\n\tinit: true\n", "compose.yaml:5: ")]
    [InlineData("    user: a\n\tinit: true\n", "compose.yaml:5: ")]
    [InlineData("    user: \"a\"\n\n\tinit: true\n    tty: true\n", "compose.yaml:6: ")]
    [InlineData("    user: a\n    user: b\n", "compose.yaml:5: duplicate key 'user'")]
    [InlineData("    deploi:\n      replicas: 2\n", "compose.yaml:4: services.web.deploi: unknown key")]
    [InlineData("    dns: [a\n", "compose.yaml:")]
    [InlineData("    <<: &a [*a]\n", "compose.yaml:4: undefined alias 'a'")]
    [InlineData("---\n- a\n", "compose.yaml:5: the top level must be a mapping")]
    public void Error_in_YAML_names_its_line(string text, string message) =>
        Assert.StartsWith(message, Files.ErrorOf(() => _files.With("compose.yaml", Service + text).Convert()));

    [Fact]
    public void Deep_nesting_is_refused_before_it_exhausts_the_stack() =>
        Assert.Contains(
            "nested too deeply",
            Files.ErrorOf(() => _files.With("compose.yaml", string.Concat(Enumerable.Repeat("- ", 200_000))).Load())
        );

    [Fact]
    public void Empty_documents_are_left_out() => Assert.Single(_files.With("compose.yaml", $"---\n{Service}---\n").Convert().Services);

    [Theory]
    [InlineData("A= # set me", "")]
    [InlineData("A=1\t# note", "1")]
    [InlineData("A=#1", "#1")]
    public void Comment_in_an_env_file_follows_any_white_space(string text, string value) =>
        Assert.Equal(value, EnvironmentFile.Parse(text, ".env", _ => null)["A"]);

    [Theory]
    [InlineData("A=1\nKEY=-----BEGIN\nMII SECRET x\n", ".env:3: invalid variable name")]
    [InlineData("A=1\nB='open\n\n\n", ".env:2: unterminated quote")]
    [InlineData("A=${\nB=1\n", ".env:1: the value refers to a variable with invalid syntax, or to a required variable that is not set")]
    public void Error_in_an_env_file_names_the_line_without_quoting_it(string text, string message) =>
        Assert.Equal(message, Files.ErrorOf(() => EnvironmentFile.Parse(text, ".env", _ => null)));

    [Fact]
    public void Unset_variable_in_an_env_file_is_reported()
    {
        var project = _files.With(".env", "A=1\nB=ab$cd9\n").With("compose.yaml", Service).Load();
        Assert.Contains(".env:2: variable cd9 is not set", Assert.Single(project.Warnings));
    }

    [Fact]
    public void Values_of_env_file_that_differ_from_their_text_are_reported()
    {
        _files.With("e.env", "A=1\nB=\"q\"\nC=x #1\n").With("compose.yaml", Service + "    env_file: e.env\n");
        Assert.Contains("e.env: quotes, comments or variables were resolved in B, C.", Assert.Single(_files.Convert().Warnings));
    }

    [Fact]
    public void Raw_env_files_keep_their_text_and_a_name_alone_unsets_a_variable()
    {
        _files
            .With("e.env", "PW=pa$word #1\n  Q=\"q\" \nLEFT_OUT\nUNSET=1\n")
            .With("compose.yaml", Service + "    env_file: e.env\n    environment: [UNSET]\n");
        var stack = StackConversion.Convert(_files.Load(_files.Options with { HasRawEnvironmentFiles = true }));
        Assert.Equal(["PW=pa$word #1", "Q=\"q\" ", "UNSET"], stack.Services[0].Spec.TaskTemplate!.ContainerSpec!.Env);
        Assert.Empty(stack.Warnings);
    }
}
