using Swarm;
using Swarm.Cli;
using Swarm.Cli.Sessions;
using Swarm.Daemon;
using Swarm.Engine.Shim;

// The shim comes first: one runs beside every container, and everything loaded before it would cost memory in each.
if (args is ["shim"])
{
    return ShimProgram.Run();
}

StandardStreams.DiscardClosedConsole();
return Path.GetFileName(Environment.GetCommandLineArgs()[0]) switch
{
    "dockerd" => await SwarmCommandLine.InvokeDockerdAsync(args, NodeDaemon.RunAsync),
    "docker" => await new CommandLine("docker", []).RunAsync(args),
    _ => await SwarmCommandLine.InvokeAsync(args, NodeDaemon.RunAsync),
};
