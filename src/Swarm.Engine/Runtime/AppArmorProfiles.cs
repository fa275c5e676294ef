using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>Chooses the AppArmor profile of a container, and makes sure that the kernel has it.</summary>
/// <param name="folder">Receives the parser's input.</param>
internal sealed class AppArmorProfiles(AppArmorHost host, string folder)
{
    private const string DockersDefault = "docker-default";

    /// <summary>Whether this daemon has loaded the default profile. An earlier one may have left another version.</summary>
    private volatile bool _isCurrent;

    /// <summary>Returns the profile to start a container with, "unconfined", or `null` if none can be applied.</summary>
    /// <param name="asked">The container's option; empty for none.</param>
    /// <exception cref="EngineException">400: the profile is not loaded; 500: the default profile cannot be loaded.</exception>
    public async Task<string?> ChooseAsync(string asked, bool isPrivileged, CancellationToken cancellation)
    {
        if (host.ProfileList is null || (asked.Length == 0 && !host.HasDefaultProfile))
        {
            return null;
        }

        var name = asked switch
        {
            "" when isPrivileged => SecurityOptions.Unconfined,
            "" => DefaultAppArmorProfile.Name,
            DockersDefault when host.HasDefaultProfile && !IsLoaded(asked) => DefaultAppArmorProfile.Name,
            _ => asked,
        };
        await RequireAsync(name, cancellation);
        return name;
    }

    /// <summary>Loads the default profile if it is missing, and refuses any other that is.</summary>
    public async Task RequireAsync(string? name, CancellationToken cancellation)
    {
        if (name is null or SecurityOptions.Unconfined || host.ProfileList is null)
        {
            return;
        }

        if (name == DefaultAppArmorProfile.Name && host.Parser is { } parser && !(_isCurrent && IsLoaded(name)))
        {
            await LoadDefaultAsync(parser, cancellation);
        }
        else if (!IsLoaded(name))
        {
            throw EngineException.BadRequest($"the AppArmor profile \"{name}\" is not loaded: load it with `apparmor_parser -r FILE`");
        }
    }

    /// <summary>Each line of the list is "NAME (MODE)".</summary>
    private bool IsLoaded(string name) =>
        File.ReadLines(host.ProfileList!).Any(line => line.StartsWith(name + " (", StringComparison.Ordinal));

    private async Task LoadDefaultAsync(string parser, CancellationToken cancellation)
    {
        var file = Path.Combine(folder, $"apparmor-{Guid.NewGuid():N}");
        try
        {
            await File.WriteAllTextAsync(file, DefaultAppArmorProfile.Text, cancellation);
            string[] command = [parser, "--replace", "--skip-cache", file];
            var (status, text) = await ChildOutput.CollectAsync(
                output => Task.FromResult(ChildProcess.Start(parser, command, [], [new(output, 1), new(output, 2)], newSession: false)),
                cancellation
            );
            if (status.ExitCode != 0)
            {
                throw new EngineException(500, $"cannot load the AppArmor profile {DefaultAppArmorProfile.Name}: {text}");
            }

            _isCurrent = true;
        }
        finally
        {
            File.Delete(file);
        }
    }
}
