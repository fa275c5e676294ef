using System.Globalization;
using Swarm.Api.Client;
using Swarm.Cli.Output;

namespace Swarm.Cli.Builds;

/// <summary>Builds with the classic builder: the context is sent as an archive.</summary>
internal static class ClassicBuild
{
    public static async Task<int> RunAsync(Invocation call, BuildFlags flags)
    {
        flags.CheckClassic();
        var session = call.Session;
        var query = new QueryString()
            .Add("buildargs", JsonText.Of(JsonText.Map(flags.ArgumentsOf(session))))
            .Add("cachefrom", JsonText.Of(flags.CacheFrom.Value))
            .Add("labels", JsonText.Of(JsonText.Map(Values.Map(flags.Labels.Value))))
            .Add("cgroupparent", flags.CgroupParent.IsSet ? flags.CgroupParent.Value : null)
            .Add("cpuperiod", flags.CpuPeriod.Value?.ToString(CultureInfo.InvariantCulture))
            .Add("cpuquota", flags.CpuQuota.Value?.ToString(CultureInfo.InvariantCulture))
            .Add("cpushares", flags.CpuShares.Value?.ToString(CultureInfo.InvariantCulture))
            .Add("cpusetcpus", flags.CpusetCpus.IsSet ? flags.CpusetCpus.Value : null)
            .Add("cpusetmems", flags.CpusetMems.IsSet ? flags.CpusetMems.Value : null)
            .Add("forcerm", flags.ForceRemove.Value)
            .Add("memswap", flags.MemorySwap.Value?.ToString(CultureInfo.InvariantCulture))
            .Add("memory", flags.Memory.Value?.ToString(CultureInfo.InvariantCulture))
            .Add("networkmode", flags.Network.Value)
            .Add("nocache", flags.NoCache.Value)
            .Add("platform", flags.Platforms.Value is [.., var platform] ? platform : null)
            .Add("pull", flags.Pull.Value)
            .Add("rm", flags.Remove.Value ? "1" : "0")
            .Add("shmsize", flags.ShmSize.Value?.ToString(CultureInfo.InvariantCulture))
            .Add("target", flags.Target.IsSet ? flags.Target.Value : null)
            .Add("extrahosts", flags.Hosts.Value.Count > 0 ? string.Join(',', flags.Hosts.Value) : null);
        foreach (var tag in flags.Tags.Value)
        {
            query.Add("t", tag);
        }

        using var inputs = await BuildInputs.OpenAsync(session.Streams.Input, call.Arguments[0], flags.File.Value, [], call.Cancellation);
        var context = ClassicContext.Open(inputs, query);
        var log = flags.Quiet.Value ? new StringWriter() : session.RawOut;
        var content =
            context is null ? new ByteArrayContent([])
            : flags.Quiet.Value ? context
            : new UploadProgress(context, log, session.Streams.IsTerminal);
        if (session.Configuration.AllCredentials() is { } credentials)
        {
            content.Headers.Add("X-Registry-Config", credentials);
        }

        var id = "";
        var messages = session.Engine.FollowProgressAsync("/build" + query, call.Cancellation, content);
        try
        {
            await new ProgressDisplay(log, session.Streams.IsTerminal && !flags.Quiet.Value ? session.Streams.Columns : null).ShowAsync(
                messages,
                result => id = result.Id is { Length: > 0 } built ? built : id
            );
        }
        catch (CommandException) when (flags.Quiet.Value)
        {
            await session.RawError.WriteAsync(log.ToString());
            throw;
        }

        if (flags.Quiet.Value)
        {
            await session.Out.WriteLineAsync(id);
        }

        if (flags.IdFile.IsSet)
        {
            await File.WriteAllTextAsync(flags.IdFile.Value, id, call.Cancellation);
        }

        return 0;
    }
}
