using System.Globalization;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Swarm.Linux;
using Swarm.Security.Strangers;

namespace Swarm.Api.Audit;

/// <summary>Tells who has sent a request to the API.</summary>
internal static class ApiClient
{
    /// <summary>From socket(7).</summary>
    private const int SolSocket = 1,
        PeerCredentials = 17;

    /// <summary>The login UID of a process that no login has started.</summary>
    private const string NoLogin = "4294967295";

    private static readonly ConditionalWeakTable<Socket, Caller> Known = [];

    /// <summary>Returns the caller of a request that the audit trail records.</summary>
    internal static Caller Describe(HttpContext context) => context.Features.Get<Caller>() ?? Find(context, static _ => null);

    /// <summary>Finds the caller, and keeps it for <see cref="Describe(HttpContext)"/>.</summary>
    internal static Caller Identify(HttpContext context, Func<long, string?> ownerOf)
    {
        // The credentials of a connection never change, and naming them reads three files.
        var connection = context.Features.Get<IConnectionSocketFeature>()?.Socket;
        var caller = connection is null ? Find(context, ownerOf) : Known.GetValue(connection, _ => Find(context, ownerOf));
        context.Features.Set(caller);
        return caller;
    }

    private static Caller Find(HttpContext context, Func<long, string?> ownerOf)
    {
        if (context.Features.Get<IConnectionSocketFeature>()?.Socket is { AddressFamily: AddressFamily.Unix } socket)
        {
            return Describe(socket, ownerOf);
        }

        var name = context.Connection.ClientCertificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
        return new(name is null ? "anonymous" : $"certificate {name}", ClientAddress.Text(context.Connection.RemoteIpAddress));
    }

    /// <summary>Also names the user who has logged in, if sudo or su has changed it since.</summary>
    private static Caller Describe(Socket socket, Func<long, string?> ownerOf)
    {
        // struct ucred of unix(7): the process, its user and its group.
        Span<uint> peer = stackalloc uint[3];
        try
        {
            socket.GetRawSocketOption(SolSocket, PeerCredentials, MemoryMarshal.AsBytes(peer));
        }
        catch (ObjectDisposedException)
        {
            return new("unknown", "socket, already closed");
        }

        var (pid, uid) = (peer[0], peer[1].ToString(CultureInfo.InvariantCulture));
        var login = ProcessFile.Text(pid, "loginuid") ?? NoLogin;
        var via = login == NoLogin || login == uid ? "" : $", logged in as {NameOf(login)}";
        return new(ownerOf(pid) ?? $"user {NameOf(uid)}{via}", $"socket, pid {pid}");
    }

    private static string NameOf(string uid) =>
        OptionalFile.Lines("/etc/passwd").Select(line => line.Split(':')).FirstOrDefault(user => user.ElementAtOrDefault(2) == uid)?[0]
        ?? uid;

    internal sealed record Caller(string Who, string From);
}
