using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Builder.Copying;
using Swarm.Builder.Remotes;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Registry;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Builder;

/// <summary>The sources of one ADD or COPY: paths and patterns in a tree, URLs and here-documents.</summary>
/// <param name="origin">The context, or the root of another image.</param>
/// <param name="folder">Name prefix of directories for downloads and here-documents, created on demand and deleted on disposal.</param>
internal sealed class CopySources(string origin, CopyRules rules, string folder, RemoteFiles remotes) : IDisposable
{
    /// <summary>Maximum number of files that a pattern may match.</summary>
    private const int MaxMatches = 100_000;

    private const int MaxDepth = 512;

    private readonly List<CopySource> _list = [];
    private int _folders;

    public IReadOnlyList<CopySource> List => _list;

    /// <exception cref="EngineException">400: the source does not exist or cannot be fetched.</exception>
    public async Task AddAsync(string word, Func<string, ValueTask> write, CancellationToken cancellation)
    {
        if (RemoteFiles.IsAddress(word))
        {
            await FetchAsync(word, write, cancellation);
            return;
        }

        if (rules.Checksum.Length > 0)
        {
            throw EngineException.BadRequest("checksum requires HTTP(S) sources");
        }

        var path = Clean(word);
        // --parents keeps only the directories after the "/./" of a path.
        var above = rules.Parents && word.LastIndexOf("/./", StringComparison.Ordinal) is >= 0 and var pivot ? Clean(word[..pivot]) : "";
        if (Patterns.HasWildcards(path))
        {
            if (!await Task.Run(() => AddMatches(path, above), cancellation) && !rules.IsLenient)
            {
                throw EngineException.BadRequest($"{rules.Instruction} failed: no source files were specified");
            }

            return;
        }

        using var root = OpenRoot(origin);
        using var found = OpenInRoot(root, Encoding.UTF8.GetBytes(path), O_PATH, out _);
        Add(
            path,
            above,
            found is not null
                ? StatOf(found)
                : throw EngineException.BadRequest(
                    rules.IsLenient ? $"\"/{path}\": not found"
                    : rules.OtherImage ? $"{rules.Instruction} failed: stat {word}: file does not exist"
                    : $"{rules.Instruction} failed: file not found in build context or excluded by .dockerignore: stat "
                        + $"{path}: file does not exist"
                )
        );
    }

    /// <summary>Adds a here-document.</summary>
    public void AddText(string name, string content)
    {
        var into = NewFolder();
        var plain = Path.GetFileName(name);
        File.WriteAllText(Path.Combine(into, plain), content);
        File.SetUnixFileMode(Path.Combine(into, plain), (UnixFileMode)0b110_100_100);
        _list.Add(new CopySource(into, plain));
    }

    /// <summary>Returns the hash in the form of Docker's history: file:HEX, dir:HEX, or multi:HEX for several sources.</summary>
    public string Hash(CancellationToken cancellation)
    {
        // The directory's own name is not part of the hash because only its content is copied.
        var hashes = _list.ConvertAll(source => TreeHash.Of(source, cancellation));
        return hashes is [var only] ? only : "multi:" + Digest.Of(Encoding.ASCII.GetBytes(string.Join(',', hashes))).Hex;
    }

    public void Dispose()
    {
        for (var i = 0; i < _folders; i++)
        {
            Tree.Delete(FolderName(i));
        }
    }

    private async Task FetchAsync(string address, Func<string, ValueTask> write, CancellationToken cancellation)
    {
        if (rules.Instruction != "ADD")
        {
            throw EngineException.BadRequest(
                $"{rules.Instruction} failed: source can't be a {(GitAddress.TryParse(address) is null ? "URL" : "git ref")} for COPY"
            );
        }

        var into = NewFolder();
        try
        {
            if (GitAddress.TryParse(address) is { } git)
            {
                git = git with
                {
                    Commit = rules.Checksum.Length > 0 ? rules.Checksum : git.Commit,
                    WithHistory = rules.WithHistory || git.WithHistory,
                };
                var identity = await remotes.CheckOutAsync(git, into, cancellation);
                _list.Add(new CopySource(into, git.Folder) { Identity = identity, Excluded = rules.Excluded });
                return;
            }

            _list.Add(new CopySource(into, await remotes.DownloadAsync(address, into, write, cancellation), Downloaded: true));
        }
        catch (EngineException e)
        {
            throw new EngineException(e.Status, $"ADD failed: {e.Message}", e);
        }

        await CheckAsync(Path.Combine(into, _list[^1].Path), cancellation);
    }

    private string Clean(string word)
    {
        var parts = new List<string>();
        foreach (var part in word.Split('/'))
        {
            if (part is "" or ".")
            {
                continue;
            }

            if (part != "..")
            {
                parts.Add(part);
            }
            else if (parts.Count > 0)
            {
                parts.RemoveAt(parts.Count - 1);
            }
            else if (!rules.IsLenient && !rules.OtherImage && !word.StartsWith('/'))
            {
                throw EngineException.BadRequest($"{rules.Instruction} failed: forbidden path outside the build context: {word} ()");
            }
        }

        return string.Join('/', parts);
    }

    /// <summary>Adds the files that match a pattern. Returns false if there are none.</summary>
    private bool AddMatches(string pattern, string above)
    {
        // Without --parents, "**" is equivalent to "*".
        var isDeep = rules.Parents && pattern.Contains("**", StringComparison.Ordinal);
        var wildcard = Patterns.Path(pattern, isDeep);
        var depth = pattern.Count(c => c == '/') + 1;
        var found = false;
        using var root = OpenRoot(origin);
        Walk(root, "", 1);
        return found;

        void Walk(SafeFileHandle at, string path, int level)
        {
            foreach (var name in SortedNames(at))
            {
                var below = path.Length == 0 ? Encoding.UTF8.GetString(name) : $"{path}/{Encoding.UTF8.GetString(name)}";

                // "*" does not match a slash, so a match has the same depth as the pattern.
                if ((isDeep || level == depth) && wildcard.IsMatch(below, IgnoreList.BudgetOfPath()) && TryStat(at, name, out var stat))
                {
                    found = true;
                    Add(
                        below,
                        above,
                        _list.Count < MaxMatches
                            ? stat
                            : throw EngineException.BadRequest(
                                $"{rules.Instruction} failed: {pattern} matches more than {MaxMatches} files"
                            )
                    );
                }
                else if (level < (isDeep ? MaxDepth : depth))
                {
                    using var child = OpenAt(at, name, O_DIRECTORY, out _);
                    if (child is not null)
                    {
                        Walk(child, below, level + 1);
                    }
                }
            }
        }
    }

    private void Add(string path, string above, in Stat stat)
    {
        var below =
            !rules.Parents ? null
            : above.Length > 0 && path.StartsWith(above + "/", StringComparison.Ordinal) ? path[(above.Length + 1)..]
            : path;
        var source = new CopySource(origin, path, KeepsOwner: rules.KeepsOwner, Below: below)
        {
            Excluded = rules.Excluded,
            Digests = rules.Digests,
        };

        // An explicitly named directory is copied even if the exclusions match it.
        if (stat.Kind == S_IFDIR || !(rules.Excluded.Excludes(below ?? path) || rules.Excluded.Excludes(source.Name)))
        {
            _list.Add(source);
        }
    }

    private async Task CheckAsync(string file, CancellationToken cancellation)
    {
        if (rules.Checksum.Length == 0)
        {
            return;
        }

        await using var content = File.OpenRead(file);
        var actual = Digest.FromHash(await SHA256.HashDataAsync(content, cancellation)).ToString();
        if (actual != rules.Checksum)
        {
            throw EngineException.BadRequest($"digest mismatch {actual}: {rules.Checksum}");
        }
    }

    private string NewFolder()
    {
        var name = FolderName(_folders);
        Directory.CreateDirectory(name);
        _folders++;
        return name;
    }

    private string FolderName(int number) => $"{folder}-{number}";
}
