using Swarm.Api.Wire;
using Swarm.Cli.Cluster;

namespace Swarm.Cli.Migration;

/// <summary>
/// Copies configs and secrets. Both methods return the ids in the target by name, for those that exist afterwards. In a dry
/// run, the ids of new ones are empty.
/// </summary>
internal sealed class PayloadImport(ImportRun run)
{
    /// <param name="used">Names that the selected services refer to.</param>
    public async Task<Dictionary<string, string>> ConfigsAsync(IReadOnlySet<string> used)
    {
        var (ids, missing) = await CompareAsync(PayloadKind.Config, used);
        foreach (var config in missing)
        {
            await CreateAsync(PayloadKind.Config, config, () => Task.FromResult(config.Spec?.Data ?? []), ids);
        }

        return ids;
    }

    /// <param name="reader">`null` if the user did not allow reading secrets.</param>
    public async Task<Dictionary<string, string>> SecretsAsync(IReadOnlySet<string> used, SecretReader? reader)
    {
        var (ids, missing) = await CompareAsync(PayloadKind.Secret, used);
        var readable = new List<SecretInspect>();
        foreach (var secret in missing)
        {
            var obstacle = secret.Spec switch
            {
                { Driver.Name.Length: > 0 } => "a plugin provides it; create it by hand",
                { Templating.Name.Length: > 0 } => "a task sees only the result of its template; create it by hand",
                _ when reader is null => "no API returns a secret; create it by hand, or allow --read-secrets",
                _ => null,
            };
            if (obstacle is null)
            {
                readable.Add(secret);
            }
            else
            {
                await run.FailAsync("secret", NameOf(secret), obstacle);
            }
        }

        if (run.IsDry)
        {
            foreach (var secret in readable)
            {
                await CreateAsync(PayloadKind.Secret, secret, () => Task.FromResult<byte[]>([]), ids);
            }
        }
        else if (reader is not null)
        {
            await reader.ReadAsync(readable, (secret, read) => CreateAsync(PayloadKind.Secret, secret, read, ids));
        }

        return ids;
    }

    private async Task<(Dictionary<string, string> Ids, List<SecretInspect> Missing)> CompareAsync(
        PayloadKind kind,
        IReadOnlySet<string> used
    )
    {
        var present = (await kind.ListAsync(run.Target, run.Cancellation)).ToDictionary(NameOf);
        var (ids, missing) = (new Dictionary<string, string>(), new List<SecretInspect>());
        var all = await kind.ListAsync(run.Source, run.Cancellation);
        foreach (
            var one in all.Where(one => run.Selects(one.Spec?.Labels) || used.Contains(NameOf(one))).OrderBy(NameOf, StringComparer.Ordinal)
        )
        {
            if (!present.TryGetValue(NameOf(one), out var existing))
            {
                missing.Add(one);
            }
            else if (!existing.Spec!.Data.AsSpan().SequenceEqual(one.Spec!.Data))
            {
                await run.FailAsync(kind.Name, NameOf(one), $"a {kind.Name} of this name exists with other content");
            }
            else
            {
                ids[NameOf(one)] = existing.ID;
                await run.KeepAsync(kind.Name, NameOf(one));
            }
        }

        return (ids, missing);
    }

    private async Task CreateAsync(PayloadKind kind, SecretInspect original, Func<Task<byte[]>> read, Dictionary<string, string> ids)
    {
        var id = "";
        var isCopied = await run.CopyAsync(kind.Name, NameOf(original), async () =>
            id = await kind.CreateAsync(run.Target, original.Spec! with { Data = await read(), Driver = null }, run.Cancellation)
        );
        if (isCopied)
        {
            ids[NameOf(original)] = id;
        }
    }

    private static string NameOf(SecretInspect payload) => payload.Spec?.Name ?? "";
}
