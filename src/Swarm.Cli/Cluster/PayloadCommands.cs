using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Cli.Services;

namespace Swarm.Cli.Cluster;

/// <summary>`docker secret` and `docker config`, which share most of their behaviour.</summary>
internal sealed class PayloadCommands(PayloadKind kind)
{
    public static PayloadCommands Secrets { get; } = new(PayloadKind.Secret);
    public static PayloadCommands Configs { get; } = new(PayloadKind.Config);

    private string Argument => kind.Name.ToUpperInvariant();
    private bool IsSecret => kind == PayloadKind.Secret;

    public Command Create()
    {
        var flags = new FlagSet();
        var driver = IsSecret ? flags.Text("driver", 'd', "Driver that keeps the secret") : null;
        var labels = flags.List("label", 'l', $"Set metadata of the {kind.Name}", check: Checks.Label);
        var templateDriver = flags.Text("template-driver", null, "Fill the content in as a template: golang");
        var count = IsSecret ? ArgumentCount.Between(1, 2) : ArgumentCount.Exactly(2);
        return new Command(
            $"{Argument} {(IsSecret ? "[file|-]" : "file|-")}",
            $"Create a {kind.Name} from a file or the standard input",
            flags,
            count,
            async call =>
            {
                var isProvided = driver is { Value.Length: > 0 };
                if (isProvided == (call.Arguments.Count == 2))
                {
                    throw new CommandException(
                        isProvided
                            ? "when using a secret driver, the secret data must be empty"
                            : "secret data source is required: name a file, or - for the standard input"
                    );
                }

                var spec = new SecretSpec
                {
                    Name = call.Arguments[0],
                    Labels = SpecParts.Merge(null, labels.Value),
                    Templating = templateDriver.Value.Length > 0 ? new Driver { Name = templateDriver.Value } : null,
                    Driver = isProvided ? new Driver { Name = driver!.Value } : null,
                };
                if (!isProvided)
                {
                    spec = spec with { Data = await ReadAsync(call, call.Arguments[1]) };
                }

                await call.Session.Out.WriteLineAsync(await kind.CreateAsync(call.Session.Engine, spec, call.Cancellation));
                return 0;
            }
        );
    }

    public Command List()
    {
        var flags = new FlagSet();
        var list = new ListFlags(flags, $"{kind.Name}Format");
        return new Command("", $"List {kind.Name}s", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var found = await kind.ListAsync(session.Engine, call.Cancellation, list.Filters);
            var fields = new FieldList<SecretInspect>
            {
                { "ID", "ID", payload => payload.ID },
                { "Name", "NAME", payload => payload.Spec?.Name ?? "" },
                { "CreatedAt", "CREATED", payload => Units.Age(payload.CreatedAt, session.Time) },
                { "UpdatedAt", "UPDATED", payload => Units.Age(payload.UpdatedAt, session.Time) },
                { "Labels", "LABELS", payload => Labels.Text(payload.Spec?.Labels) },
                { "Label", "", payload => Labels.Function(payload.Spec?.Labels) },
            };
            if (IsSecret)
            {
                fields.Add("Driver", "DRIVER", payload => payload.Spec?.Driver?.Name ?? "");
            }

            var table = "{{.ID}}\t{{.Name}}" + (IsSecret ? "\t{{.Driver}}" : "") + "\t{{.CreatedAt}}\t{{.UpdatedAt}}";
            await new ListFormat<SecretInspect>(fields, table).WriteAsync(
                session,
                list.Format(session),
                found.OrderBy(payload => payload.Spec?.Name, NaturalOrder.Instance)
            );
            return 0;
        });
    }

    public Command Inspect()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        var pretty = flags.Switch("pretty", null, "Print the most important fields for people");
        return new Command(
            $"{Argument} [{Argument}...]",
            $"Show everything about one or more {kind.Name}s",
            flags,
            ArgumentCount.AtLeast(1),
            async call =>
            {
                if (!pretty.Value)
                {
                    return await InspectFormat.RunAsync(call, format.Value, payload => GetAsync(call, payload));
                }

                if (format.IsSet)
                {
                    throw new CommandException("--format is incompatible with human friendly format");
                }

                return await call.ForEachAsync(async payload =>
                    Describe(call.Session, (await GetAsync(call, payload)).Read<SecretInspect>())
                );
            }
        );
    }

    public Command Remove()
    {
        var flags = new FlagSet();
        var force = IsSecret ? flags.Switch("force", 'f', "Also remove sent files that an earlier revision needs") : null;
        return new($"{Argument} [{Argument}...]", $"Remove one or more {kind.Name}s", flags, ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(payload => kind.RemoveAsync(call.Session.Engine, payload, force?.Value == true, call.Cancellation))
        );
    }

    private Task<Inspected> GetAsync(Invocation call, string payload) =>
        Inspected.GetAsync<SecretInspect>(call, $"/{kind.Name}s/{ApiPath.Segment(payload)}");

    /// <summary>Matches the layout of docker's client, which pads secrets with spaces and configs with tabs.</summary>
    private string Describe(Session session, SecretInspect found)
    {
        var (spec, zone) = (found.Spec ?? new SecretSpec(), session.Time.LocalTimeZone);
        var lines = Labels.Sorted(spec.Labels).Select(label => $"\n - {label}");
        var labels = spec.Labels is { Count: > 0 } ? $"\nLabels:{string.Concat(lines)}" : "";
        var created = Units.PreciseTime(found.CreatedAt, zone).ToLowerInvariant();
        var updated = Units.PreciseTime(found.UpdatedAt, zone).ToLowerInvariant();
        return IsSecret
            ? $"ID:              {found.ID}\nName:              {spec.Name}{labels}\n"
                + $"Driver:            {spec.Driver?.Name}\nCreated at:        {created}\nUpdated at:        {updated}"
            : $"ID:\t\t\t{found.ID}\nName:\t\t\t{spec.Name}{labels}\n"
                + $"Created at:            \t{created}\nUpdated at:            \t{updated}\nData:\n"
                + $"{Encoding.UTF8.GetString(spec.Data ?? [])}\n";
    }

    private static async Task<byte[]> ReadAsync(Invocation call, string file)
    {
        if (file != "-")
        {
            return await File.ReadAllBytesAsync(file, call.Cancellation);
        }

        using var content = new MemoryStream();
        await call.Session.Streams.Input.CopyToAsync(content, call.Cancellation);
        return content.ToArray();
    }
}
