using System.CommandLine;
using Swarm.Cli.Backups;
using Swarm.Compose.Deployment;
using Swarm.Images.Images;
using Swarm.Linux;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>What `swarm backup` and `swarm restore` have in common: the location and the passphrase.</summary>
internal sealed class BackupArguments(CliContext cli)
{
    private const string Variable = "SWARM_BACKUP_PASSPHRASE";
    private const string S3 = "s3://";
    private const string Registry = "registry://";

    private const int MaxOldPassphraseBytes = 64 << 20;

    public Argument<string> Location { get; } =
        new("LOCATION") { Description = "FILE, FOLDER/, s3://BUCKET[/PREFIX] or registry://HOST/REPOSITORY" };

    public Option<string?> PassphraseFile { get; } =
        new("--passphrase-file") { Description = $"File with the passphrase (default: {Variable}, or a prompt)", HelpName = "file" };

    /// <summary>Sets the action of a command that reads and writes files of the user.</summary>
    public Command WithAction(Command command, Func<ParseResult, CancellationToken, Task> action) =>
        cli.Local(command, async (parsed, cancellation) =>
        {
            try
            {
                await action(parsed, cancellation);
                return 0;
            }
            catch (UnauthorizedAccessException e)
            {
                throw new CommandException(e.Message);
            }
        });

    /// <returns>The location, and the name of the file if the argument is a single one.</returns>
    public (BackupLocation Location, string? File) Open(ParseResult parsed)
    {
        var text = parsed.GetRequiredValue(Location);
        var shown = UrlPasswords.MaskAddress(text);
        if (text.Split("://", 2) is [_, var rest] && rest.Split('/')[0].Contains('@', StringComparison.Ordinal))
        {
            throw new CommandException($"invalid location \"{shown}\": it must not contain a user or a password", CliContext.UsageError);
        }

        if (
            text.StartsWith(S3, StringComparison.Ordinal)
            && text[S3.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is [var name, .. var path]
        )
        {
            if (path.Contains(".."))
            {
                throw new CommandException($"invalid location \"{shown}\": its prefix must not contain ..", CliContext.UsageError);
            }

            // An address loses its dots, so the prefix of a listing must too.
            var bucket = S3Bucket.FromEnvironment(name, Environment.GetEnvironmentVariable, cli.Time);
            return (new S3Location(bucket, string.Concat(path.Where(part => part != ".").Select(part => part + "/"))), null);
        }

        if (text.StartsWith(Registry, StringComparison.Ordinal))
        {
            if (
                text.Contains('@', StringComparison.Ordinal)
                || ImageReference.Parse(text[Registry.Length..]) is not { Tag: null } repository
            )
            {
                throw new CommandException($"{shown} has a tag or digest: name only the repository", CliContext.UsageError);
            }

            return (new RegistryLocation(repository, DockerCredentials.Load().For(repository.Name), cli.Time), null);
        }

        if (text is "" or "-" || text.Contains("://", StringComparison.Ordinal))
        {
            throw new CommandException($"invalid location \"{shown}\": expected {Location.Description}", CliContext.UsageError);
        }

        var full = Path.GetFullPath(text);
        if (text.EndsWith('/') || Directory.Exists(full))
        {
            return (new FolderLocation(full), null);
        }

        // A backup replaces its file by renaming another, which would remove a device.
        if (Path.GetDirectoryName(full) is "/dev" or "/dev/fd")
        {
            throw new CommandException($"{text} is not a regular file", CliContext.UsageError);
        }

        return (new FolderLocation(Path.GetDirectoryName(full)!), Path.GetFileName(full));
    }

    /// <param name="isNew">A prompt asks twice, because nobody can read a backup with a mistyped passphrase.</param>
    public async Task<string> PassphraseAsync(ParseResult parsed, bool isNew, CancellationToken cancellation)
    {
        var passphrase = parsed.GetValue(PassphraseFile) is { } path
            ? ReadPassphrase(path, isNew).TrimEnd('\r', '\n')
            : Environment.GetEnvironmentVariable(Variable);
        if (passphrase is null)
        {
            passphrase = await AskAsync("Passphrase: ", cancellation);
            if (isNew && passphrase != await AskAsync("Repeat the passphrase: ", cancellation))
            {
                throw new CommandException("the passphrases differ");
            }
        }

        // The runtime puts this character in the place of invalid bytes in a variable or an answer.
        if (isNew && passphrase.Contains('\uFFFD', StringComparison.Ordinal))
        {
            throw new CommandException("the passphrase is not valid UTF-8");
        }

        return passphrase.Length > 0 ? passphrase : throw new CommandException("the passphrase is empty");
    }

    private string ReadPassphrase(string path, bool isNew)
    {
        try
        {
            return TextFile.Read(path);
        }
        catch (TextFileException e) when (!isNew && new FileInfo(path) is { Exists: true, Length: > 0 and < MaxOldPassphraseBytes })
        {
            // Earlier versions made backups with such a file, and replaced its invalid bytes. These backups must stay readable.
            cli.Error.WriteLine($"WARNING: {e.Message}. Trying it as earlier versions read it");
            return File.ReadAllText(path);
        }
    }

    private async Task<string> AskAsync(string question, CancellationToken cancellation) =>
        await SecretPrompt.AskAsync(cli, question, cancellation)
        ?? throw new CommandException($"a passphrase is required: use {PassphraseFile.Name}, set {Variable}, or run this in a terminal");
}
