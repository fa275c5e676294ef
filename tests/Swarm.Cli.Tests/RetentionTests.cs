using Swarm.Cli.Backups;

namespace Swarm.Cli.Tests;

/// <summary>
/// What `--keep` deletes. A file is a letter and its day: s is a state, b a blob, v a volume, m the same volume with the mark of a set,
/// and g a volume that is gone. A set is its state, "=" and its files with commas, where "" has failed.
/// "?" marks a state that cannot be read. The last file is the new one.
/// </summary>
public sealed class RetentionTests
{
    [Theory]
    [InlineData("v1 b1 s1=v1,b1 v2 s2=v2,b1", 1, "v1 s1")]
    [InlineData("v1 b1 s1=v1,b1 v2 b2 s2=v2,b2", 1, "v1 b1 s1")]
    [InlineData("v1 s1=v1 v2 s2=v2, v3 s3=v3", 2, "")]
    [InlineData("v1 s1=v1, v2 s2=v2 v3 s3=v3", 2, "v1 s1")]
    [InlineData("v1 s1=v1 s2=v2 v3 s3=v3", 2, "")]
    [InlineData("b1 v1 s1 s2=v2 b3 v4 s4=v4", 1, "b1 s2")]
    [InlineData("b1 s1? v2 s2=v2,b1 v3 s3=v3", 1, "v2 s2")]
    [InlineData("v1 s1=v1 v2 v3 v4", 2, "v2")]
    [InlineData("v1 s1? v2 v3", 1, "v2")]
    [InlineData("v7 m8 v9", 1, "v7")]
    [InlineData("v1 s1=v1 b2 s2=b2", 1, "s1")]
    [InlineData("g1 s1=g1 b2 s2=b2", 1, "g1 s1")]
    [InlineData("m1 b2 s2=b2 m3 s3=m3", 1, "m1 b2 s2")]
    [InlineData("s1 v2 s2=v2 s3", 1, "s1")]
    public void Sets_stay_and_go_as_a_whole(string location, int keep, string deleted)
    {
        var files = location.Split(' ');
        var retention = new Retention([.. files.Select(NameOf)], files.Where(file => file[0] == 's').ToDictionary(NameOf, InfoOf));
        var saved = NameOf(files[^1]);
        var surplus = files[^1].Contains('=')
            ? retention.AfterSet(saved, keep, mayExist: name => !name.Has("gone"))
            : retention.AfterSingle(saved, keep);
        Assert.Equal(deleted.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(NameOf), surplus);
    }

    [Fact]
    public void Sets_of_another_passphrase_or_cluster_share_no_blob()
    {
        BlobKey[] keys = [new("one", "a"), new("two", "a"), new("one", "b")];
        Assert.Distinct(keys.Select(key => key.MarkOf("sha256:1")));
    }

    [Fact]
    public void Blob_is_found_by_the_mark_of_either_format()
    {
        var key = new BlobKey("one", "a");
        var older = BackupName.TryParse("blob-ad203c8fecca9b819f0a26c8013e1922_20260101T000000Z_a.backup")!;
        var newer = BackupName.TryParse("blob-8a915fa8d9ecabcd1fd4c41d4e46854c_20260102T000000Z_a.backup")!;
        Assert.Equal(newer.Blob, key.MarkOf("sha256:1"));
        Assert.Equal(older, key.Find(new[] { older }.ToLookup(name => name.Blob), "sha256:1"));
        Assert.Equal(newer, key.Find(new[] { newer, older }.ToLookup(name => name.Blob), "sha256:1"));
    }

    private static BackupName NameOf(string file)
    {
        var subject = file[0] switch
        {
            's' => "cluster",
            'v' or 'm' => "volume-db",
            'g' => "volume-gone",
            _ => $"blob-{file[1]}",
        };
        var (mark, host) = (file[0] == 'm' ? "-000s1" : "", file[0] is 's' or 'b' ? "" : "w1--service--");
        return BackupName.TryParse($"{subject}_2026010{file[1]}T000000Z{mark}_{host}abcdefghijkl.backup")!;
    }

    private static BackupInfo? InfoOf(string file) =>
        file.Split('=') switch
        {
            [_, var members] => new(default)
            {
                Volumes = members.Split(',').ToDictionary(one => one, one => one == "" ? "" : $"{NameOf(one)}"),
            },
            _ => file.EndsWith('?') ? null : new(default),
        };
}
