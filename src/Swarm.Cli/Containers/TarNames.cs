using System.IO.Pipelines;
using System.Text;
using Swarm.Images.Archives;

namespace Swarm.Cli.Containers;

/// <summary>Renames the top-level entry of an archive.</summary>
internal static class TarNames
{
    /// <summary>Returns the archive with <paramref name="top"/> in the place of each entry's first name.</summary>
    public static Stream Replace(Stream archive, string top)
    {
        var pipe = new Pipe();
        _ = Task.Run(() => Copy(archive, top, pipe.Writer));
        return pipe.Reader.AsStream();
    }

    /// <summary>Passes failures to the reader of the pipe.</summary>
    private static void Copy(Stream archive, string top, PipeWriter output)
    {
        try
        {
            var reader = new TarReader(archive);
            var writer = new TarWriter(output.AsStream(leaveOpen: true));
            while (reader.Next() is { } entry)
            {
                var link = entry.Type == TarEntryType.HardLink ? Rename(entry.LinkName, top) : entry.LinkName;
                writer.Write(entry with { Name = Rename(entry.Name, top), LinkName = link });
                while (reader.ReadContent() is { Length: > 0 } content)
                {
                    writer.WriteContent(content);
                }
            }

            writer.Finish();
            output.Complete();
        }
        catch (Exception e)
        {
            output.Complete(e);
        }
    }

    /// <summary>In the archive of /, the first name is empty: /bin/sh. Names stay bytes, because they need not be UTF-8.</summary>
    private static byte[] Rename(byte[] name, string top)
    {
        var slash = Array.IndexOf(name, (byte)'/');
        return [.. Encoding.UTF8.GetBytes(top), .. name.AsSpan(slash < 0 ? name.Length : slash)];
    }
}
