using System.Collections.Immutable;
using Swarm.Engine.Volumes;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Tests.Volumes;

/// <summary>Standby copies, old copies as a base, archives with holes, and data that is missing.</summary>
public sealed partial class VolumeTransferTests
{
    private const string SecondId = "ffffffffffffffffffffffff";

    [Theory]
    [InlineData("before the commit", "old\nold\n")]
    [InlineData("after the commit", "new\nlast\n")]
    [InlineData("between the volumes", "new\nlast\n")]
    [InlineData("while a log is applied", "new\nlast\n")]
    public void Standby_copies_are_of_one_pass_when_their_daemon_dies(string when, string expected)
    {
        _source.Create(new VolumeCreateRequest { Name = "wal" }, anonymous: false);
        _target.Commit(StandbyPass("echo old | tee a gone", "echo old >b"));
        var copies = StandbyPass("echo new | tee a b; mkdir d; mv gone d", "echo last >b; rm -r d");
        if (when != "before the commit")
        {
            _target.Commit(copies);
        }

        if (when == "between the volumes")
        {
            _target.Settle(CopyId);
        }
        else if (when == "while a log is applied")
        {
            Assert.ThrowsAny<IOException>(() => copies[0].Files.Apply(new MemoryStream(File.ReadAllBytes(copies[0].Log + "/0")[..^20])));
        }

        _target = Open("target");
        _target.Install(SecondId, (CopyId, 2), _ => { });
        _target.Install(CopyId, (CopyId, 2), _ => { });

        Assert.All([Name, "wal"], name => Assert.Equal(expected, Run(_target.DataPath(name), "cat a b")));
        Assert.Equal("data wal _data volume.json\n", Run(_folder["target/volumes"], "echo $(ls -A; ls -A wal)"));
        Assert.Equal((CopyId, 2), VolumeStore.DataOf(Open("target").Find(Name)!));
    }

    [Theory]
    [InlineData(false, "rot\nlast\n")]
    [InlineData(true, "old\nlast\n")]
    public void Only_a_comparison_repairs_a_standby_whose_content_has_changed_unseen(bool compares, string expected)
    {
        _source.Create(new VolumeCreateRequest { Name = "wal" }, anonymous: false);
        _target.Commit(StandbyPass("echo old >a", "echo old >b"));
        _target.Settle(CopyId);
        Run(_folder[$"target/volumes/.aside-{CopyId}/_data"], "touch -r a ../time; echo rot >a; touch -r ../time a; rm ../time");

        _target.Commit(StandbyPass("echo new >b", "echo last >b", compares));

        _target.Install(CopyId, (CopyId, 2), _ => { });
        Assert.Equal(expected, Run(_target.DataPath(Name), "cat a b"));
    }

    [Fact]
    public void Late_calls_do_not_undo_a_later_switch()
    {
        var id = VolumeStore.DataOf(_target.Create(new VolumeCreateRequest { Name = Name }, anonymous: false)).Id;
        _target.Install(id, (id, 2), _ => { });
        _target.SetAside(id, known: 2, _ => { });
        Refuse(() => _target.Install(id, (id, 2), _ => { }));

        _target.Install(id, (id, 4), _ => { });
        Refuse(() => _target.SetAside(id, known: 2, _ => { }));
        Pass();
        Incoming().Finish(default);

        // An interrupted installation is not taken for one that has ended.
        Assert.Throws<IOException>(() => _target.Install(CopyId, (id, 5), _ => throw new IOException("interrupted")));
        _target.Install(CopyId, (id, 5), _ => { });
        Refuse(() => _target.Discard(id, known: 2));

        Assert.Equal([(CopyId, true), (id, false)], _target.Copies().Select(copy => (copy.Id, copy.IsLive)));

        static void Refuse(Action call) => Assert.Equal(VolumeStore.LateCall, Assert.Throws<EngineException>(call).Status);
    }

    [Fact]
    public void An_old_copy_is_the_base_of_the_next()
    {
        Run(Original, "head -c 8M /dev/urandom >big");
        var old = _target.Create(new VolumeCreateRequest { Name = Name }, anonymous: false);
        Run(_target.DataPath(Name), $"cp {Original}/big .; echo x | dd of=big conv=notrunc; touch surplus");
        _target.SetAside(VolumeStore.DataOf(old).Id, known: null, _ => { });

        _target.Reuse(VolumeStore.DataOf(old).Id, CopyId, Name, staysWhole: false);

        Assert.Equal(TreeBlock.MaxLength, Finish());
        Assert.Single(_target.Copies());
    }

    [Fact]
    public void A_backup_skips_holes_keeps_reserved_space_and_is_read_by_tar()
    {
        const string describe = "stat -c '%n %s %b' *; dd if=sparse bs=1M skip=500 count=1 status=none | cksum";
        Run(Original, "truncate -s 1T sparse hole; echo x | dd of=sparse bs=1M seek=500 conv=notrunc; fallocate -l 1M reserved");
        using var archive = new MemoryStream(new byte[2 << 20]);
        using var root = DirectoryCalls.OpenRoot(Original);

        TreeArchiver.WriteLive(root, archive, IdMap.None, _ => { }, skipsHoles: true);

        File.WriteAllBytes(_folder["tar"], archive.ToArray());
        Assert.Equal(Run(Original, describe), Run(_folder.Make("gnu"), "tar -xf ../tar; " + describe));
        archive.Position = 0;
        ArchiveExtractor.Extract(
            archive,
            _folder.Make("own"),
            new ExtractOptions
            {
                Sparse = true,
                Limits = new() { AllowsSparse = true },
            }
        );
        Assert.Equal(Run(Original, describe), Run(_folder["own"], describe));
    }

    [Theory]
    [InlineData("0,4,2,4")]
    [InlineData("0,4,98,4")]
    [InlineData("0,9")]
    [InlineData("0,8,9")]
    [InlineData("-8,8")]
    public void A_sparse_map_that_does_not_fit_is_refused(string map) =>
        Assert.Throws<InvalidDataException>(() => SparseMap.Parse(map, size: 100, contentSize: 8));

    [Theory]
    [InlineData("volumes", "mkdir volumes", "there is no volume")]
    [InlineData("volumes/data/_data", "mkdir -p volumes/data/_data/lost+found", "is empty, and not the directory")]
    [InlineData("volumes/data", "cp -a away volumes/data; echo { >volumes/data/volume.json", "is damaged")]
    public void Data_is_missing_until_its_files_are_back(string path, string standIn, string reason)
    {
        Run(Original, "touch f");
        _source.Expect(Name);
        _source.Ledger.Save();

        Run(_folder["source"], $"mv {path} away; {standIn}");
        var restarted = Open("source");
        Assert.Contains(reason, restarted.AbsenceOf(Name));

        // An application may delete all its files.
        Run(_folder["source"], $"rm -r {path}; mv away {path}; rm {Original}/f");
        Assert.Empty(restarted.Missing());
    }

    [Fact]
    public void Damaged_record_is_restored_beside_the_data_that_it_described()
    {
        Run(Original, "touch f");
        _source.Expect(Name);
        _source.Ledger.Save();

        Run(Original, "echo { >../volume.json");
        Assert.Empty(Open("source").Missing());
        Assert.Single(Directory.GetFiles($"{Original}/..", "*.damaged-*"));
    }

    [Fact]
    public void A_standby_and_a_ledger_of_the_first_format_are_read()
    {
        File.WriteAllText(
            _folder.Make($"target/volumes/.aside-{CopyId}") + "/volume.json",
            $$"""
            {"Name":"data","Created":"2026-12-29T12:00:00+00:00","Anonymous":false,"Labels":{},"Options":{},
            "CopyId":"{{CopyId}}","DataId":"{{SecondId}}","Generation":3,"TakenAt":"1970-01-01T00:00:00+00:00"}
            """
        );
        File.WriteAllText(
            _folder["target/service-volumes.json"],
            """{"IsMember":true,"Services":{"wal":"db"},"Expected":{"wal":{"CopyId":"a","Directory":"2 1.5"}},"Removed":["b"]}"""
        );

        var store = Open("target");

        var record = Assert.Single(store.Copies()).Record!;
        Assert.Equal(((SecondId, 3), DateTimeOffset.UnixEpoch), (VolumeStore.DataOf(record), record.TakenAt));
        Assert.Equal(
            ("wal", "db", "b"),
            (store.Missing().Single(), store.Ledger.Current.Services!["wal"], store.Ledger.Current.Removed[0])
        );
    }

    [Fact]
    public void A_ledger_with_the_volumes_that_tasks_have_used_is_read()
    {
        File.WriteAllText(_folder["target/service-volumes.json"], """{"IsMember":true,"Expected":{},"Removed":[],"Used":["wal"]}""");

        Assert.Equal(["wal"], Open("target").Ledger.Current.Used!);
    }

    [Fact]
    public void A_volume_that_was_removed_is_not_missing()
    {
        var id = Assert.Single(_source.Copies()).Id;
        _source.Ledger.SetServices(ImmutableDictionary<string, string>.Empty);
        _source.Expect(Name);

        _source.Remove(Name);

        Assert.Empty(Open("source").Missing());
        Assert.Equal(id, Assert.Single(Open("source").Ledger.Current.Removed));
    }

    /// <summary>Runs a script in both volumes before each round.</summary>
    private List<StandbyCopy> StandbyPass(string first, string last, bool compares = false)
    {
        var record = _source.Find(Name)! with { CopyId = CopyId, Generation = 1 };
        var copies = _target.OpenStandby([record, record with { Name = "wal", CopyId = SecondId }]);
        using var frozen = new MemoryStream();
        foreach (var copy in copies)
        {
            copy.Files.Prepare(size: 0, isFinal: false, default);
            if (compares)
            {
                copy.TakeCompared(ChangesFor(copy, copy.Scan(default)));
            }

            copy.TakeFirst(ChangesAfter(first, copy));
            StreamParts.Write(frozen, ChangesAfter(last, copy).CopyTo);
        }

        StreamParts.Write(frozen, _ => { });
        StandbyCopy.TakeLast(copies, new MemoryStream(frozen.ToArray()));
        return copies;

        MemoryStream ChangesAfter(string script, StandbyCopy copy)
        {
            Run(_source.DataPath(copy.Record.Name), script);
            return ChangesFor(copy, copy.OpenManifest());
        }

        MemoryStream ChangesFor(StandbyCopy copy, Stream description)
        {
            using var manifest = description;
            using var changes = new MemoryStream();
            _source.Send(copy.Record.Name, manifest, changes, isFinal: true, default);
            return new MemoryStream(changes.ToArray());
        }
    }
}
