using System.Runtime.CompilerServices;

// Programs that were compiled against Swarm.Lab find this type in Swarm.Networking.
[assembly: TypeForwardedTo(typeof(Swarm.Lab.Nodes.NodeEnvironment))]
