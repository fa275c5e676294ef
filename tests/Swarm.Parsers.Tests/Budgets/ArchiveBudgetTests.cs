using System.Text;
using Swarm.Images.Archives;

namespace Swarm.Parsers.Tests.Budgets;

public sealed class ArchiveBudgetTests
{
    [Fact]
    public void Extended_headers_of_one_member_do_not_add_up_without_end()
    {
        var header = Tar.Member('x', "a", Encoding.ASCII.GetBytes(Tar.Pax("SCHILY.xattr.a", "b").Times(30_000)));
        var archive = new MemoryStream([.. Enumerable.Repeat(header, 10).SelectMany(bytes => bytes), .. Tar.Member('0', "a")]);
        Cost.AssertRefused<InvalidDataException>("limit of 4196352 bytes", () => Tar.ReadAll(archive));
    }

    [Fact]
    public void Zstd_window_of_gigabytes_is_refused()
    {
        // RFC 8878, section 3.1.1: the magic number, no flags, a window of 2 to the power of 31, and an empty last block.
        var archive = new MemoryStream([0x28, 0xB5, 0x2F, 0xFD, 0, (31 - 10) << 3, 1, 0, 0]);
        Cost.AssertRefused<InvalidDataException>("limit of 128 MiB", () => Tar.ReadAll(archive));
    }

    [Fact]
    public void Times_of_many_folders_are_set_on_the_way_and_those_of_their_parents_at_the_end()
    {
        var set = new List<string>();
        var times = new FolderTimes((path, _) => set.Add(Encoding.ASCII.GetString(path)));
        times.Add("top"u8.ToArray(), default);
        for (var i = 0; i < 10_000; i++)
        {
            times.Add(Encoding.ASCII.GetBytes($"top/{i}".PadRight(4000, 'a')), default);
        }

        Assert.InRange(set.Count, 8000, 10_000);
        set.Clear();
        times.Flush();
        Assert.Contains("top", set);
    }
}
