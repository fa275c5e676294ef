using System.Runtime.CompilerServices;

// Programs that were compiled against this program find these types in Swarm.Daemon and Swarm.Cli.
[assembly: TypeForwardedTo(typeof(Swarm.Commands.DaemonOptions))]
[assembly: TypeForwardedTo(typeof(Swarm.Commands.DaemonTls))]
[assembly: TypeForwardedTo(typeof(Swarm.Commands.NetworkSettings))]
[assembly: TypeForwardedTo(typeof(Swarm.Commands.Text.TextTable))]
