using Swarm.Rpc.Dispatch;
using Swarm.Security.Certificates;

namespace Swarm.Rpc.Clients;

/// <summary>What an agent would reach if it dialed its own node.</summary>
/// <param name="Address">The host:port that the node advertises.</param>
/// <param name="Dispatcher">Returns <c>null</c> while the node is no manager.</param>
public sealed record OwnManager(NodeCredentials Credentials, string Address, Func<IDispatcher?> Dispatcher);
