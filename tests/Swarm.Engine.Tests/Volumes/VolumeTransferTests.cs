using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using System.Text;
using Swarm.Engine.Configuration;
using Swarm.Engine.Volumes;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Events;

namespace Swarm.Engine.Tests.Volumes;

/// <summary>Copies the volume "data" from one store to another. GNU tar says whether both are equal.</summary>
public sealed partial class VolumeTransferTests : IDisposable
{
    private const string Name = "data",
        CopyId = "0123456789abcdef01234567";

    private readonly TemporaryFolder _folder = new();
    private readonly VolumeStore _source;
    private VolumeStore _target;

    public VolumeTransferTests()
    {
        Requires.Root();
        (_source, _target) = (Open("source"), Open("target"));
        _source.Create(new VolumeCreateRequest { Name = Name }, anonymous: false);
    }

    private string Original => _source.DataPath(Name);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Owners_modes_links_attributes_and_holes_are_kept()
    {
        Run(
            Original,
            """
            mkdir -p a/b 'a b' a.b acl; echo x >a/b/f; ln a/b/f hard; ln -s /etc/passwd link; mkfifo pipe; mknod device c 1 3
            echo x >"$(printf 'line\n\377')"; : >empty; cp /bin/true tool; chown 70000:5 tool; chown -h 7:8 link; chmod 6755 tool
            truncate -s 1G sparse; echo x | dd of=sparse bs=1M seek=500 conv=notrunc; head -c 1M /dev/zero >zeros
            fallocate -l 1M reserved
            touch -d '1969-01-01 00:00:00.123456789' a; chown 999 .; chmod 700 .
            """
        );
        SetAttribute("a", "user.a=b", "00FF");
        SetAttribute("tool", "security.capability", "0100000200040000000000000000000000000000");
        Run(Original, "echo x >plain");
        SetAttribute(
            "acl",
            "system.posix_acl_default",
            "02000000" + "01000700FFFFFFFF" + "02000600E8030000" + "04000500FFFFFFFF" + "10000700FFFFFFFF" + "20000000FFFFFFFF"
        );
        Pass();
        Run(Original, "mv plain acl; echo y >acl/inherits");

        Finish();

        Assert.Equal(
            Run(Original, "stat -c '%n %b' sparse zeros reserved"),
            Run(_target.DataPath(Name), "stat -c '%n %b' sparse zeros reserved")
        );
    }

    [Fact]
    public void A_later_pass_transfers_only_the_blocks_that_have_changed()
    {
        Run(Original, "head -c 8M /dev/urandom >big; cp big same");
        Assert.Equal(16 << 20, Pass());

        Run(Original, "touch -r big ../time; echo x | dd of=big bs=1M seek=3 conv=notrunc; touch -r ../time big");

        Assert.Equal(TreeBlock.MaxLength, Finish());
    }

    /// <summary>The second write finds its page dirty, unless the pass has had it written.</summary>
    [Fact]
    public async Task A_write_through_a_mapping_is_noticed_although_the_file_had_settled()
    {
        Run(Original, "head -c 4096 /dev/zero >mapped; echo x >quiet; echo x >backdated");
        using (var file = MemoryMappedFile.CreateFromFile(Path.Combine(Original, "mapped")))
        using (var view = file.CreateViewAccessor())
        {
            view.Write(0, 1);

            // Only the kernel's clock can age a file.
            await Task.Delay(TreeSender.StampResolution + TimeSpan.FromSeconds(1));
            Pass();
            view.Write(0, 2);
        }

        Run(Original, "touch -r backdated ../time; echo y >backdated; touch -r ../time backdated");

        Assert.Equal(4096 + 2, Finish());
    }

    /// <summary>A second write to a dirty page changes no times, like the rest of a write that began before the pass.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_in_progress_is_copied_whether_the_pass_can_wait_for_it_or_not(bool canWait)
    {
        Run(Original, "head -c 4096 /dev/zero >slow");
        using (var file = MemoryMappedFile.CreateFromFile(Path.Combine(Original, "slow")))
        using (var view = file.CreateViewAccessor())
        {
            view.Write(0, 1);
            await Task.Delay(TreeSender.StampResolution + TimeSpan.FromSeconds(1));
            Pass(tryAwaitWrites: () =>
            {
                view.Write(0, 2);
                return canWait;
            });
            if (!canWait)
            {
                view.Write(0, 3);
            }
        }

        Assert.Equal(canWait ? 0 : 4096, Finish());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Any_changes_and_interruptions_between_passes_end_in_an_equal_copy(int seed)
    {
        var random = new Random(seed);
        string[] paths = ["a", "b", "a.b", "d", "d/a", "d/b", "d/d", "d/d/a"];
        string[] changes =
        [
            "seq $N >$A",
            "seq $N >>$A",
            "truncate -s $N $A",
            "fallocate -p -o 4096 -l $N $A",
            "echo x | dd of=$A bs=1 seek=$N conv=notrunc",
            "rm -r $A",
            "mkdir -p d/d",
            "mv -T $A $B",
            "ln -fT $A $B",
            "ln -sfT missing/$N $A",
            "chmod 600 $A",
            "chown -h $N $A",
        ];
        for (var round = 0; round < 8; round++)
        {
            var lines = random
                .GetItems(changes, 12)
                .Select(change => $"A={Any(paths)} B={Any(paths)} N={random.Next(1, 400_000)}; ({change}) || true");
            Run(Original, string.Join('\n', lines));
            if (random.Next(3) == 0)
            {
                Assert.ThrowsAny<IOException>(() => Pass(bytes => bytes[..random.Next(bytes.Length)]));
                _target = Open("target");
            }
            else
            {
                Pass();
            }
        }

        Finish();

        string Any(string[] all) => all[random.Next(all.Length)];
    }

    [Fact]
    public void An_interrupted_pass_is_continued_and_its_copy_cannot_be_installed()
    {
        Run(Original, "head -c 8M /dev/urandom >big");

        Assert.ThrowsAny<IOException>(() => Pass(bytes => bytes[..^100]));

        Assert.Equal(404, Assert.Throws<EngineException>(() => _target.Install(CopyId, data: null, _ => { })).Status);
        Assert.Equal(TreeBlock.MaxLength, Finish());
    }

    [Fact]
    public void A_damaged_block_and_a_damaged_copy_are_noticed()
    {
        Run(Original, "seq 1000 >f");
        const string expected = "the copy of ./f differs from its original";

        Assert.Equal(expected, Assert.Throws<IOException>(() => Pass(bytes => [.. bytes[..^3], 0, .. bytes[^2..]])).Message);

        Pass();
        Run(Incoming().DataPath, "chmod 700 f");
        Assert.Equal(expected, Assert.Throws<IOException>(() => Incoming().Finish(default)).Message);
    }

    [Theory]
    [InlineData("\0..")]
    [InlineData("\0link/x")]
    [InlineData("\0link\0x")]
    [InlineData("\0link")]
    [InlineData("x")]
    public void A_transfer_cannot_write_outside_its_copy(string path)
    {
        var outside = _folder.Make("outside");
        using var changes = new MemoryStream();
        var writer = new TreeWriter(changes);
        writer.Write(new TreeEntry([], DirectoryCalls.S_IFDIR, []));
        writer.Write(new TreeEntry([.. "\0link"u8], DirectoryCalls.S_IFLNK, Encoding.UTF8.GetBytes(outside)));
        writer.Write(new TreeEntry(Encoding.UTF8.GetBytes(path), DirectoryCalls.S_IFREG, []));
        writer.Finish();

        Assert.StartsWith("the transfer is malformed", Assert.Throws<IOException>(() => Pass(_ => changes.ToArray())).Message);
        Assert.Empty(Directory.EnumerateFileSystemEntries(outside));
    }

    [Fact]
    public void A_volume_of_the_same_name_is_set_aside_and_late_calls_do_not_harm_the_new_copy()
    {
        _target.Create(new VolumeCreateRequest { Name = Name }, anonymous: false);
        Run(_target.DataPath(Name), "echo old >f");
        var old = _target.Copies().Single().Id;
        Finish();

        _target = Open("target");
        _target.SetAside(old, known: null, _ => { });
        _target.Discard(CopyId);

        Assert.Null(_target.OpenIncoming(CopyId, Name, new Dictionary<string, string>()));
        Assert.Equal([(CopyId, true), (old, false)], _target.Copies().Select(copy => (copy.Id, copy.IsLive)));
        Assert.Equal("old\n", Run(_target.Copies()[1].DataPath, "cat f"));
        _target.Discard(old);
        Assert.Single(_target.Copies());
    }

    [Theory]
    [InlineData(".incoming-")]
    [InlineData(".aside-")]
    public void A_copy_in_the_first_format_can_be_installed(string prefix)
    {
        var folder = _folder.Make($"target/volumes/{prefix}{CopyId}");
        Run(folder, "mkdir _data; echo kept >_data/f");
        File.WriteAllText(
            Path.Combine(folder, "volume.json"),
            $$"""{"Name":"data","Created":"2026-12-27T04:48:50+00:00","Anonymous":false,"Labels":{},"Options":{},"CopyId":"{{CopyId}}"}"""
        );
        _target = Open("target");
        Assert.Empty(_target.All);

        _target.Install(CopyId, data: null, _ => { });

        Assert.Equal("kept\n", Run(_target.DataPath(Name), "cat f"));
    }

    [Fact]
    public void A_copy_does_not_replace_unknown_files()
    {
        var whole = _folder.Make($"target/volumes/.incoming-{CopyId}");
        File.Copy(_folder[$"source/volumes/{Name}/volume.json"], Path.Combine(whole, "volume.json"));
        Run(_folder.Make($"target/volumes/{Name}/_data"), "echo kept >f");

        Assert.Throws<EngineException>(() => _target.Install(CopyId, data: null, _ => { }));
        Assert.Throws<EngineException>(() => _target.OpenIncoming(new string('f', 24), Name, new Dictionary<string, string>()));

        Assert.Equal("kept\n", Run(_target.DataPath(Name), "cat f"));
    }

    private static string Run(string folder, string script)
    {
        var start = new ProcessStartInfo("bash", ["-eo", "pipefail", "-c", "exec 2>&1\n" + script])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, output);
        return output;
    }

    private VolumeStore Open(string name) =>
        new(
            new EngineOptions
            {
                DataRoot = _folder[name],
                ExecRoot = _folder["run"],
                ShimCommand = [],
            },
            TimeProvider.System,
            new EventBus(TimeProvider.System)
        );

    private IncomingCopy Incoming() => _target.OpenIncoming(CopyId, Name, new Dictionary<string, string>())!;

    private void SetAttribute(string file, string key, string hex)
    {
        using var root = DirectoryCalls.OpenRoot(Original);
        Assert.Equal(0, ExtendedAttributeCalls.SetAt(root, Encoding.UTF8.GetBytes(file), key, Convert.FromHexString(hex)));
    }

    /// <summary>Returns the bytes that were transferred.</summary>
    private long Pass(Func<byte[], byte[]>? damage = null, Func<bool>? tryAwaitWrites = null)
    {
        var copy = Incoming();
        copy.Prepare(size: 0, isFinal: false, default);
        using var changes = new MemoryStream();
        using var manifest = copy.OpenManifest();
        _source.Send(Name, manifest, changes, tryAwaitWrites ?? (() => true), default);
        copy.Apply(new MemoryStream(damage?.Invoke(changes.ToArray()) ?? changes.ToArray()));
        return copy.Progress.Transferred;
    }

    private long Finish()
    {
        const string describe = """
            tar -cS --sort=name --numeric-owner --acls --xattrs --xattrs-include='*' . |
                tar -tvv --full-time --acls --xattrs --xattrs-include='*'
            find . -type f -print0 | sort -z | xargs -0r cksum
            """;
        var transferred = Pass();
        Incoming().Finish(default);
        _target.Install(CopyId, data: null, _ => { });
        Assert.Equal(Run(Original, describe), Run(_target.DataPath(Name), describe));
        return transferred;
    }
}
