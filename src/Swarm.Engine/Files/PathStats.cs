using System.Globalization;
using Swarm.Images.Archives;

namespace Swarm.Engine.Files;

internal static class PathStats
{
    internal static PathStat Of(string name, in DirectoryCalls.Stat stat, string linkTarget) =>
        new()
        {
            Name = name,
            Size = (long)stat.Size,
            Mode = GoMode(stat.Mode),
            Modified = Time(stat.Modified),
            LinkTarget = linkTarget,
        };

    internal static uint GoMode(int mode)
    {
        const uint directory = 1u << 31,
            symbolicLink = 1u << 27,
            device = 1u << 26,
            pipe = 1u << 25,
            socket = 1u << 24;
        const uint setUser = 1u << 23,
            setGroup = 1u << 22,
            characterDevice = 1u << 21,
            sticky = 1u << 20;
        const int socketKind = 0xC000,
            setUserBit = 0x800,
            setGroupBit = 0x400,
            stickyBit = 0x200,
            permissions = 0b111_111_111;
        var kind = (mode & DirectoryCalls.S_IFMT) switch
        {
            DirectoryCalls.S_IFDIR => directory,
            DirectoryCalls.S_IFLNK => symbolicLink,
            DirectoryCalls.S_IFBLK => device,
            DirectoryCalls.S_IFCHR => device | characterDevice,
            DirectoryCalls.S_IFIFO => pipe,
            socketKind => socket,
            _ => 0u,
        };
        return kind
            | (uint)(mode & permissions)
            | ((mode & setUserBit) != 0 ? setUser : 0)
            | ((mode & setGroupBit) != 0 ? setGroup : 0)
            | ((mode & stickyBit) != 0 ? sticky : 0);
    }

    private static string Time(DirectoryCalls.StatxTime time)
    {
        // Containers can set any timestamp. Clamp it to the range of .NET.
        var seconds = Math.Clamp(time.Seconds, DateTimeOffset.MinValue.ToUnixTimeSeconds(), DateTimeOffset.MaxValue.ToUnixTimeSeconds());
        var text = DateTimeOffset.FromUnixTimeSeconds(seconds).ToString("yyyy-MM-ddTHH:mm:ss", CultureInfo.InvariantCulture);
        var fraction = time.Nanoseconds.ToString("D9", CultureInfo.InvariantCulture).TrimEnd('0');
        return fraction.Length > 0 ? $"{text}.{fraction}Z" : text + "Z";
    }
}
