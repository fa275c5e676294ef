using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Machines;

/// <summary>What `machine init` installs: a package or a natively compiled program, and the script that installs it.</summary>
internal sealed class InstallSource
{
    /// <summary>Prefix of the resources that are the files of eng/packaging/node.</summary>
    private const string Resources = "node/";

    private const string Folder = "cd \"$(mktemp -d -p /var/cache swarm-XXXXXX)\"; trap 'rm -rf \"$PWD\"' EXIT; ";

    /// <summary>Defines `runs PROGRAM`, which succeeds if the daemon is that program. A repeated upgrade then restarts nothing.</summary>
    private const string Runs =
        "runs() { systemctl -q is-enabled swarm.service 2>/dev/null && "
        + "cmp -s \"$1\" \"/proc/$(systemctl show -p MainPID --value swarm.service)/exe\"; }; ";

    /// <summary>An installation that was interrupted leaves files.new.</summary>
    private const string InstallFiles = "if [ -e /usr/local/lib/swarm/files.new ] || ! runs files/bin/swarm; then sh install.sh; fi";

    /// <summary>Offset of e_machine in the header of a program (elf(5)).</summary>
    private const int ElfMachine = 18;

    private readonly string _path;
    private readonly bool _isProgram;

    private InstallSource(string path, string tool, string script, string? processor = null) =>
        (_path, _isProgram, Tool, Script, Processor) = (path, processor is not null, tool, Folder + Runs + script, processor);

    /// <summary>The program that a server needs to install this.</summary>
    public string Tool { get; }

    /// <summary>Installs what <see cref="WriteAsync"/> writes to its standard input.</summary>
    public string Script { get; }

    /// <summary>The program's processor as uname prints it. `null` for packages, whose installer checks it.</summary>
    public string? Processor { get; }

    /// <summary>Recognises the kind of a file by its first bytes.</summary>
    /// <exception cref="CommandException">The file cannot be installed.</exception>
    public static InstallSource Open(string path)
    {
        if (!File.Exists(path))
        {
            throw new CommandException($"{path} does not exist or is not a file", CliContext.UsageError);
        }

        path = File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true)?.FullName ?? path;
        var head = new byte[ElfMachine + sizeof(ushort)];
        using (var file = File.OpenRead(path))
        {
            file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        }

        return head switch
        {
            [(byte)'!', (byte)'<', (byte)'a', (byte)'r', ..] => new(
                path,
                "apt-get",
                "cat >swarm.deb; chmod 755 .; export DEBIAN_FRONTEND=noninteractive; apt-get -qq update; "
                    + "dpkg-deb -x swarm.deb files; again=--reinstall; if runs files/usr/bin/swarm; then again=; fi; "
                    // Versions that differ only in their hash have no order.
                    + "new=$(dpkg-deb -f swarm.deb Version); case $(dpkg-query -W -f '${Version}' swarm-engine 2>/dev/null || true) in "
                    + "\"${new%%+*}\"+*) again=\"$again --allow-downgrades\" ;; esac; "
                    + "apt-get -qq -y -o DPkg::Lock::Timeout=300 install $again --no-install-recommends ./swarm.deb"
            ),
            [0xed, 0xab, 0xee, 0xdb, ..] => new(path, "dnf", "cat >swarm.rpm; dnf -q -y install ./swarm.rpm"),
            [0x1f, 0x8b, ..] => new(path, "tar", "tar -xzm --strip-components=1; " + InstallFiles),
            [0x7f, (byte)'E', (byte)'L', (byte)'F', ..] when File.Exists(path + ".dll") || Path.GetFileName(path) == "dotnet" =>
                throw new CommandException($"{path} needs the .NET runtime, so it cannot be installed: name a package with --package"),
            [0x7f, (byte)'E', (byte)'L', (byte)'F', ..] => new(
                path,
                "tar",
                "tar -xz; sh layout.sh \"$PWD\" /usr/local files; " + InstallFiles,
                BinaryPrimitives.ReadUInt16LittleEndian(head.AsSpan(ElfMachine)) switch
                {
                    62 => "x86_64",
                    183 => "aarch64",
                    _ => "another processor",
                }
            ),
            _ => throw new CommandException($"{path} is not a .deb, an .rpm, a .tar.gz or the program swarm", CliContext.UsageError),
        };
    }

    public async Task WriteAsync(Stream output, CancellationToken cancellation)
    {
        if (!_isProgram)
        {
            await using var package = File.OpenRead(_path);
            await package.CopyToAsync(output, cancellation);
            return;
        }

        await using var compressed = new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true);
        await using var archive = new TarWriter(compressed, TarEntryFormat.Ustar, leaveOpen: true);
        var assembly = typeof(InstallSource).Assembly;
        foreach (var name in assembly.GetManifestResourceNames().Where(name => name.StartsWith(Resources, StringComparison.Ordinal)))
        {
            await AddAsync(name[Resources.Length..], assembly.GetManifestResourceStream(name)!);
        }

        await AddAsync("swarm", File.OpenRead(_path));
        if (Path.Combine(Path.GetDirectoryName(_path)!, "swarm-shim") is var shim && File.Exists(shim))
        {
            await AddAsync("swarm-shim", File.OpenRead(shim));
        }

        async Task AddAsync(string name, Stream content)
        {
            await using (content)
            {
                var entry = new UstarTarEntry(TarEntryType.RegularFile, name)
                {
                    DataStream = content,
                    Mode = UnixFileMode.UserRead | UnixFileMode.UserExecute,
                    ModificationTime = DateTimeOffset.UnixEpoch.AddDays(1),
                };
                await archive.WriteEntryAsync(entry, cancellation);
            }
        }
    }
}
