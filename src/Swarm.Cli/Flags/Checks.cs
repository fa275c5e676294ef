using System.Net;
using System.Text.RegularExpressions;

namespace Swarm.Cli.Flags;

/// <summary>Checks the values of list flags. Each method throws <see cref="FormatException"/> with the words of docker's client.</summary>
internal static partial class Checks
{
    private const int MaxDomainLength = 255;

    /// <summary>The parameters of the IPC and UTS namespaces, besides those of the message queues (ipc_namespaces(7)).</summary>
    private static readonly string[] KernelParameters =
    [
        "kernel.domainname",
        "kernel.msgmax",
        "kernel.msgmnb",
        "kernel.msgmni",
        "kernel.sem",
        "kernel.shm_rmid_forced",
        "kernel.shmall",
        "kernel.shmmax",
        "kernel.shmmni",
    ];

    /// <summary>Rejects short forms such as 1.2.3, and brackets, which .NET accepts.</summary>
    public static bool IsAddress(string text) =>
        IPAddress.TryParse(text, out _) && !text.StartsWith('[') && (text.Contains(':') || text.Count(letter => letter == '.') == 3);

    public static void Address(string text) => Require(IsAddress(text.Trim()), $"IP address is not correctly formatted: {text}");

    public static void SearchDomain(string text) =>
        Require(text.Trim() == "." || (text.Length < MaxDomainLength && Domain().IsMatch(text)), $"{text} is not a valid domain");

    /// <summary>The message does not repeat the value, which may be a secret.</summary>
    public static void Variable(string text) => Require(text.Length > 0 && text[0] != '=', "invalid environment variable: empty name");

    public static void Label(string text)
    {
        var name = text.Split('=', 2)[0].TrimStart(' ', '\t');
        Require(name.Length > 0, $"invalid label '{text}': empty name");
        Require(name.IndexOfAny([' ', '\t']) < 0, $"label '{name}' contains whitespaces");
    }

    public static void Sysctl(string text)
    {
        var isOfNamespace =
            text.Split('=', 2) is [var name, _]
            && (KernelParameters.Contains(name) || name.StartsWith("net.") || name.StartsWith("fs.mqueue."));
        Require(isOfNamespace, $"sysctl '{text}' is not allowed");
    }

    public static void Link(string text)
    {
        Require(text.Length > 0, "empty string specified for links");
        Require(text.Count(letter => letter == ':') < 2, $"bad format for links: {text}");
    }

    public static void DeviceRule(string text) => Require(DeviceRule().IsMatch(text), $"invalid device cgroup format '{text}'");

    public static void Stream(string text) =>
        Require(text.ToLowerInvariant() is "stdin" or "stdout" or "stderr", "valid streams are STDIN, STDOUT and STDERR");

    public static void Require(bool condition, string refusal)
    {
        if (!condition)
        {
            throw new FormatException(refusal);
        }
    }

    [GeneratedRegex(@"^(?=.*[a-zA-Z])\s*[a-zA-Z0-9_]([\w-]*[a-zA-Z0-9])?(\.[a-zA-Z0-9_]([\w-]*[a-zA-Z0-9])?)*\.?\s*\z")]
    private static partial Regex Domain();

    [GeneratedRegex(@"^[acb] ([0-9]+|\*):([0-9]+|\*) [rwm]{1,3}\z")]
    private static partial Regex DeviceRule();
}
