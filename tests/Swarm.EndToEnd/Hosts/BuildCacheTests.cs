namespace Swarm.EndToEnd.Hosts;

/// <summary>Runs ./swarm in new clones, with the SDK of <see cref="LauncherTests"/>.</summary>
public sealed class BuildCacheTests
{
    /// <summary>`again` runs ./swarm without the clone's own builds, and prints where its binary came from.</summary>
    private const string Functions = """
        again() { rm -rf clone/artifacts; "$@" clone/swarm version >log 2>&1 || cat log; grep -oE 'built in|took' log | cut -d ' ' -f 1; }
        entries() { find cache/swarm/builds -mindepth 1 -maxdepth 1 -type d | wc -l; }

        """;

    [Theory]
    [InlineData("true", "took")]
    [InlineData("(cd clone/src; echo more > README.md)", "took")]
    [InlineData("echo more > clone/src/Program.cs", "built")]
    [InlineData("echo >> clone/Directory.Packages.props", "built")]
    [InlineData("fake ld 'echo another linker'", "built")]
    [InlineData("truncate -s 1 cache/swarm/builds/*/swarm", "built")]
    [InlineData("rm cache/swarm/builds/*/SHA256SUMS", "built")]
    [Trait(Needs.Name, Needs.Night)]
    public Task Second_clone_builds_only_what_the_cache_lacks(string change, string second) =>
        ExpectAsync($"again; {change}; again; again", $"built\n{second}\ntook");

    [Fact]
    public Task Builds_that_were_used_last_stay_within_the_limit() =>
        ExpectAsync(
            """
            sed -i 's|"$2/swarm" ;;|"$2/swarm"; truncate -s 400K "$2/large" ;;|' fakes/dotnet
            export SWARM_BUILD_CACHE_MIB=1
            for version in a b a c a b; do echo $version > clone/src/Program.cs; again; done
            entries
            """,
            "built\nbuilt\ntook\nbuilt\ntook\nbuilt\n2"
        );

    [Fact]
    public Task Full_cache_does_not_fail_the_build() =>
        ExpectAsync(
            """
            mkdir cache; mount -t tmpfs -o size=4k tmpfs cache; head -c 4096 /dev/zero > cache/full
            again; grep -c 'could not be kept' log; entries
            """,
            "built\n1\n0"
        );

    [Fact]
    public Task Root_leaves_the_cache_of_another_user_alone() =>
        ExpectAsync(
            "again as_user; again as_user; again env XDG_CACHE_HOME=$PWD/home/.cache; find home ! -user nobody",
            "built\ntook\nbuilt"
        );

    [Theory]
    [InlineData("echo b > $source")]
    [InlineData("sleep 0.1; echo b > $source; echo a > $source")]
    [InlineData("rm $source")]
    public Task Build_fails_if_a_source_changes_meanwhile(string change) =>
        ExpectAsync(
            $"""
            source=$PWD/clone/src/Program.cs; echo a > $source
            sed -i "s|publish)|& {change};|" fakes/dotnet
            clone/swarm version 2>&1 | tail -n 1; test ! -e cache/swarm; ls clone/artifacts/builds
            """,
            "swarm: a source has changed during the build: run this again"
        );

    /// <summary>This SDK reports success for the shim, too, but makes only the main program.</summary>
    [Fact]
    public Task Native_build_without_its_shim_is_not_kept() =>
        ExpectAsync(
            "fake objcopy true; clone/swarm native 2>&1 | tail -n 1; test ! -e cache/swarm; ls clone/artifacts/builds",
            "swarm: the build was broken off"
        );

    /// <summary>MSBuild would otherwise keep its older output, and the cache would give that to all clones.</summary>
    [Theory]
    [InlineData("echo b > Program.cs; touch -d yesterday Program.cs", "Program.cs")]
    [InlineData("echo b > Program.cs; touch -d yesterday Program.cs; rm -r ../artifacts", "Program.cs\ninit.c")]
    [InlineData("echo b > Program.cs; (cd ../..; fake ld 'echo another linker')", "Program.cs\ninit.c")]
    public Task What_must_be_compiled_again_is_newer_than_the_last_build(string change, string newer) =>
        ExpectAsync(
            $"""
            cd clone/src; touch Program.cs init.c; ../swarm version >&2
            touch ../../built; sleep 0.1; {change}; ../swarm version >&2
            find * -newer ../../built | LC_ALL=C sort
            """,
            newer
        );

    [Fact]
    public Task Output_from_the_future_is_compiled_again() =>
        ExpectAsync(
            """
            mkdir -p clone/src/A/obj/Release; clone/swarm version >&2
            touch -d tomorrow clone/artifacts/builds/.compiled; echo b > clone/src/Program.cs; clone/swarm version >&2
            find clone/src/A -type d
            """,
            "clone/src/A\nclone/src/A/obj"
        );

    private static Task ExpectAsync(string script, string output) => LauncherTests.ExpectAsync(Functions + script, output);
}
