using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;
using Swarm.Networking.Netlink;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Listens to the kernel's notifications about deleted links and routing rules, and changed firewall rules, in one namespace. That may
/// have been another program: a firewall that reloads flushes all tables. Uses one thread, which only waits.
/// </summary>
internal sealed class NetlinkMonitor : IDisposable
{
    private readonly NetlinkSocket _links;
    private readonly NetlinkSocket _rules;
    private readonly AnonymousPipeServerStream _stop = new(PipeDirection.Out);
    private readonly Action _onChange;
    private readonly Thread _thread;

    /// <param name="onChange">Called on the monitor's thread after each such change; must not block.</param>
    public NetlinkMonitor(NetworkNamespace ns, Action onChange)
    {
        _onChange = onChange;
        (_links, _rules) = ns.Run(() => (new NetlinkSocket(NetlinkRoute), new NetlinkSocket(NetlinkNetfilter)));
        _links.Subscribe(GroupLinks, GroupPolicies, GroupPolicies6);
        _rules.Subscribe(GroupRules);
        const int stackBytes = 256 * 1024;

        // The pipe closes its other end too unless that was taken, and it may be disposed before the thread runs.
        var end = _stop.ClientSafePipeHandle;
        _thread = new Thread(() => Loop(end), stackBytes) { IsBackground = true, Name = "netlink monitor" };
        _thread.Start();
    }

    public void Dispose()
    {
        _stop.Dispose(); // wakes the thread, which waits for the other end of the pipe
        _thread.Join();
        _links.Dispose();
        _rules.Dispose();
    }

    private void Loop(SafePipeHandle end)
    {
        using var stopped = end;
        using var epoll = new Epoll();
        var stopDescriptor = (int)stopped.DangerousGetHandle();
        epoll.Watch(stopDescriptor, Epoll.In);
        epoll.Watch(_links.Descriptor, Epoll.In);
        epoll.Watch(_rules.Descriptor, Epoll.In);

        Span<Epoll.Event> ready = stackalloc Epoll.Event[3];
        while (true)
        {
            foreach (var readable in ready[..epoll.Wait(ready, milliseconds: -1)])
            {
                if (readable.Data == stopDescriptor)
                {
                    return;
                }

                var changes = (readable.Data == _links.Descriptor ? _links : _rules).ReadChanges();
                if (changes is null || changes.Any(MayHarm))
                {
                    _onChange();
                }
            }
        }
    }

    private static bool MayHarm(ushort type) =>
        type is DeleteLink or DeletePolicy or DeleteTable or DeleteChain or DeleteRule or NewChain or NewRule;
}
