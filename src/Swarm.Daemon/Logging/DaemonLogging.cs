using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Swarm.Daemon.Options;

namespace Swarm.Daemon.Logging;

/// <summary>Configures logging to standard output, with one line per message.</summary>
internal static class DaemonLogging
{
    internal static ILoggerFactory Create(DaemonOptions options, LogSwitch levels, TimeProvider time) =>
        LoggerFactory.Create(logging =>
        {
            logging.SetMinimumLevel(LogLevel.Trace).AddFilter(levels.Allows);

            // While this category logs anything, ASP.NET Core opens a trace and a scope for each request. Kestrel reports their errors.
            logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
            ConsoleFormatter formatter = options.JsonLogs ? new JsonLogLines(time) : new TextLogLines(time);
            logging.Services.AddSingleton(formatter);
            logging.AddConsole(console => console.FormatterName = formatter.Name);
        });
}
