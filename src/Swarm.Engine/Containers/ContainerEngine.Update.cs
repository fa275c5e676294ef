using System.Text.Json;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Runtime;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

public sealed partial class ContainerEngine
{
    /// <summary>
    /// Changes the restart policy and the limits of a container. Limits of a running container apply at once.
    /// </summary>
    /// <returns>Warnings about settings that have no effect on this host.</returns>
    /// <exception cref="EngineException">400: a limit is invalid, or the kernel refuses it; 409: the container is being
    /// removed.</exception>
    public Task<IReadOnlyList<string>> UpdateAsync(Container container, HostConfig change, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            try
            {
                if (container.Removing)
                {
                    throw EngineException.Conflict("container is marked for removal and cannot be \"update\"");
                }

                change = change.WithoutNulls();
                List<string> warnings = [];
                var host = HostConfigDefaults.Limits(ContainerUpdate.Merge(container.Record.HostConfig, change), Cgroups, warnings);
                if (container.State.IsRunning && !Cgroups.IsReadOnly)
                {
                    await ApplyAsync(container, host, cancellation);
                }

                // Saved after the kernel has accepted the limits. If the daemon crashes in between, the next start
                // restores the old ones.
                var record = container.Record with { HostConfig = host };
                _store.Save(record);
                container.Record = record;
                Publish(container, "update");
                return (IReadOnlyList<string>)warnings;
            }
            catch (EngineException e)
            {
                throw new EngineException(e.Status == 500 ? 400 : e.Status, $"Cannot update container {container.Id}: {e.Message}", e);
            }
        });

    /// <exception cref="EngineException">400: the name is invalid; 409: it is in use.</exception>
    public Task RenameAsync(Container container, string newName) =>
        container.Mailbox.RunAsync(async () =>
        {
            if (newName.Length == 0)
            {
                throw EngineException.BadRequest("Neither old nor new names may be empty");
            }

            var name = ContainerNames.Check(newName);
            var old = container.Record.Name;
            if (name == old)
            {
                throw EngineException.BadRequest("Renaming a container with the same name as its current name");
            }

            _index.Reserve(name, container.Id);
            var renamed = container.Record with { Name = name };
            try
            {
                _store.Save(renamed);
            }
            catch
            {
                _index.Release(name, container.Id);
                throw;
            }

            container.Record = renamed;
            _index.Release(old, container.Id);
            await Networking.RenameAsync(container);
            Publish(container, "rename", ("oldName", "/" + old));
        });

    /// <summary>Applies new limits to a running container.</summary>
    private async Task ApplyAsync(Container container, HostConfig host, CancellationToken cancellation)
    {
        var resources = SpecResources.Of(host, Cgroups) with { Devices = null };
        var file = Path.Combine(_store.Bundle(container.Id), "update.json");
        await File.WriteAllBytesAsync(file, JsonSerializer.SerializeToUtf8Bytes(resources, OciJson.Default.OciResources), cancellation);
        await _runtime.UpdateAsync(container.Record, container.State.Pid, file);
        if (host.PidsLimit is <= 0 && container.Record.HostConfig.PidsLimit > 0)
        {
            // crun cannot remove this limit: it writes the given number.
            WriteLimit(container, "pids", "pids.max", "max");
        }

        if (resources.Cpu?.Quota is null && SpecResources.Of(container.Record.HostConfig, Cgroups).Cpu?.Quota is not null)
        {
            // Nor this one: the kernel refuses -1 in the form that crun writes.
            var (limit, none) = Cgroups.Mode == CgroupMode.V2 ? ("cpu.max", "max") : ("cpu.cfs_quota_us", "-1");
            WriteLimit(container, "cpu", limit, none);
        }
    }

    /// <exception cref="EngineException">409: the container has just ended, and its cgroup is gone.</exception>
    private void WriteLimit(Container container, string controller, string file, string value)
    {
        try
        {
            File.WriteAllText(Path.Combine(Cgroups.FolderOf(controller, Specs.CgroupPath(container.Record)), file), value);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException && !ChildProcess.Signal(container.State.Pid, 0))
        {
            throw new EngineException(409, $"container {container.Id} is not running", e);
        }
    }
}
