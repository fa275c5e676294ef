namespace Swarm.Linux;

/// <summary>Lets a copy of this program with a cleared environment find a .NET runtime that is not installed for the machine.</summary>
public static class RuntimeLocation
{
    private static readonly string[] Names = ["DOTNET_ROOT", "DOTNET_ROOT_X64", "DOTNET_ROOT_ARM64"];

    /// <summary>The settings of this process, as NAME=value. `dotnet run` sets the one with the architecture.</summary>
    public static IEnumerable<string> Variables =>
        from name in Names
        let folder = Environment.GetEnvironmentVariable(name)
        where folder is not null
        select $"{name}={folder}";
}
