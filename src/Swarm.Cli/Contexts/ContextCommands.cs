using System.Text.Json;
using Swarm.Cli.Output;

namespace Swarm.Cli.Contexts;

/// <summary>`docker context`: engines by name.</summary>
internal static class ContextCommands
{
    private const string OverridesContext =
        "Warning: DOCKER_HOST environment variable overrides the active context. "
        + "To use a context, either set the global --context flag, or unset DOCKER_HOST environment variable.";

    private const string DefaultDescription = "Current DOCKER_HOST based configuration";

    public static Command Create() => CreateOrUpdate("Create a context", isNew: true);

    public static Command Update() => CreateOrUpdate("Change a context", isNew: false);

    public static Command List()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        var quiet = flags.Switch("quiet", 'q', "Print only the names");
        return new Command("", "List contexts", flags, ArgumentCount.None, async call =>
        {
            var (session, current) = (call.Session, EngineConnection.CurrentContext(call.Session));
            var contexts = Store(session).All.Prepend(Default(session)).OrderBy(context => context.Name, StringComparer.Ordinal);
            var fields = new FieldList<EngineContext>
            {
                { "Name", "NAME", context => context.Name },
                { "Current", "", context => context.Name == current },
                { "Description", "DESCRIPTION", context => context.Description },
                { "DockerEndpoint", "DOCKER ENDPOINT", context => context.Host },
                { "Error", "ERROR", _ => "" },
            };
            await new ListFormat<EngineContext>(
                fields,
                "{{.Name}}{{if .Current}} *{{end}}\t{{.Description}}\t{{.DockerEndpoint}}\t{{.Error}}"
            ).WriteAsync(session, quiet.Value && !format.IsSet ? "{{.Name}}" : format.Value, contexts);
            if (current == ContextStore.Default && GlobalOptions.Variable("DOCKER_HOST") is not null && session.Options.Host is null)
            {
                await session.FlushAsync();
                await session.Error.WriteLineAsync(OverridesContext);
            }

            return 0;
        });
    }

    public static Command Show() => new("", "Print the name of the current context", new FlagSet(), ArgumentCount.None, async call =>
        {
            await call.Session.Out.WriteLineAsync(EngineConnection.CurrentContext(call.Session));
            return 0;
        });

    public static Command Use() => new("CONTEXT", "Make a context the current one", new FlagSet(), ArgumentCount.Exactly(1), async call =>
        {
            var (session, name) = (call.Session, call.Arguments[0]);
            if (name != ContextStore.Default)
            {
                Find(session, name);
            }

            session.Configuration.SetCurrentContext(name == ContextStore.Default ? null : name);
            await session.Out.WriteLineAsync(name);
            await session.FlushAsync();
            await session.Error.WriteLineAsync($"Current context is now \"{name}\"");
            if (name != ContextStore.Default && GlobalOptions.Variable("DOCKER_HOST") is not null)
            {
                await session.Error.WriteLineAsync(OverridesContext);
            }

            return 0;
        });

    public static Command Remove()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Remove the context although it is the current one");
        return new Command("CONTEXT [CONTEXT...]", "Remove one or more contexts", flags, ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(name =>
            {
                var session = call.Session;
                if (name == ContextStore.Default)
                {
                    throw new CommandException("context \"default\" cannot be removed");
                }

                if (!force.Value && Store(session).Find(name) is null)
                {
                    throw new CommandException($"context \"{name}\" does not exist");
                }

                if (session.Configuration.CurrentContext == name)
                {
                    if (!force.Value)
                    {
                        throw new CommandException($"context \"{name}\" is in use, set -f flag to force remove");
                    }

                    session.Configuration.SetCurrentContext(null);
                }

                Store(session).Remove(name);
                return Task.CompletedTask;
            })
        );
    }

    public static Command Inspect()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", 'f', "Format of the output: json or TEMPLATE");
        return new Command("[CONTEXT] [CONTEXT...]", "Show everything about one or more contexts", flags, ArgumentCount.AtLeast(0), call =>
        {
            var session = call.Session;
            var names = call.Arguments.Count > 0 ? call.Arguments : [EngineConnection.CurrentContext(session)];
            return InspectFormat.RunAsync(call with { Arguments = names }, format.Value, name =>
            {
                var context = name == ContextStore.Default ? Default(session) : Find(session, name);
                var store = Store(session);
                var endpoint = new Dictionary<string, object?>
                {
                    ["Host"] = context.Host,
                    ["SkipTLSVerify"] = context.SkipsTlsVerification,
                };
                var folder = store.TlsFolder(name);
                var files = Directory.Exists(folder)
                    ? Directory.EnumerateFiles(folder).Select(Path.GetFileName).Order(StringComparer.Ordinal).ToArray()
                    : null;
                var isStored = name != ContextStore.Default;
                var json = JsonText.Of(
                    new Dictionary<string, object?>
                    {
                        ["Name"] = name,
                        ["Metadata"] =
                            context.Description.Length > 0 && isStored
                                ? new Dictionary<string, object?> { ["Description"] = context.Description }
                                : new Dictionary<string, object?>(),
                        ["Endpoints"] = new Dictionary<string, object?> { ["docker"] = endpoint },
                        ["TLSMaterial"] = files is null
                            ? new Dictionary<string, object?>()
                            : new Dictionary<string, object?> { ["docker"] = files },
                        ["Storage"] = new Dictionary<string, object?>
                        {
                            ["MetadataPath"] = isStored ? store.MetaFolder(name) : "<IN MEMORY>",
                            ["TLSPath"] = isStored ? Path.GetDirectoryName(folder) : "<IN MEMORY>",
                        },
                    }
                );
                return Task.FromResult(new Inspected(JsonElement.Parse(json), Type: null));
            });
        });
    }

    /// <summary>Returns a context as export writes it.</summary>
    public static ContextArchive Read(Session session, string name)
    {
        if (name == ContextStore.Default)
        {
            return new ContextArchive(ContextStore.Describe(Default(session) with { Description = "" }), DefaultTlsFiles(session));
        }

        Find(session, name);
        return new ContextArchive(Store(session).ReadMeta(name), Store(session).ReadTlsFiles(name));
    }

    /// <summary>Returns the TLS files that the options and the environment name, as a context has them.</summary>
    private static Dictionary<string, byte[]> DefaultTlsFiles(Session session)
    {
        var paths = session.Options.UsesTls ? session.Options.TlsPaths : new TlsPaths(null, null, null);
        return new[] { ("ca.pem", paths.Authority), ("cert.pem", paths.Certificate), ("key.pem", paths.Key) }
            .Where(file => file.Item2 is not null)
            .ToDictionary(file => "docker/" + file.Item1, file => File.ReadAllBytes(file.Item2!));
    }

    private static Command CreateOrUpdate(string summary, bool isNew)
    {
        var flags = new FlagSet();
        var description = flags.Text("description", null, "Description of the context");
        var docker = flags.Text(
            "docker",
            null,
            "The engine: host=ADDRESS[,ca=FILE][,cert=FILE][,key=FILE][,skip-tls-verify=true]",
            type: "stringToString"
        );
        var from = isNew ? flags.Text("from", null, "Copy another context") : null;
        return new Command("CONTEXT", summary, flags, ArgumentCount.Exactly(1), async call =>
        {
            var (session, name) = (call.Session, call.Arguments[0]);
            var store = Store(session);
            if (isNew)
            {
                store.CheckNew(name);
            }
            else
            {
                ContextStore.CheckName(name);
                Find(session, name);
            }

            var fields = Values.Map(docker.Value.Split(',', StringSplitOptions.RemoveEmptyEntries));
            if (
                fields.Keys.FirstOrDefault(key => key is not ("from" or "host" or "ca" or "cert" or "key" or "skip-tls-verify")) is
                { } unknown
            )
            {
                throw new CommandException($"unrecognized config key: {unknown}");
            }

            var source = from is { IsSet: true } ? from.Value : fields.GetValueOrDefault("from");
            if (source is not null)
            {
                var copied = Read(session, source);
                store.Write(name, copied.Meta, copied.TlsFiles);
            }

            var context = store.Find(name) ?? new EngineContext(name, "", "");
            context = context with
            {
                Host = fields.GetValueOrDefault("host", context.Host),
                SkipsTlsVerification = fields.TryGetValue("skip-tls-verify", out var skip)
                    ? Values.Boolean(skip)
                    : context.SkipsTlsVerification,
                Description = description.IsSet ? description.Value : context.Description,
            };
            if (context.Host.Length == 0)
            {
                throw new CommandException("docker endpoint configuration is required");
            }

            foreach (var key in new[] { "ca", "cert", "key" }.Where(fields.ContainsKey))
            {
                Directory.CreateDirectory(store.TlsFolder(name), ContextStore.OwnerOnly);
                File.Copy(fields[key], Path.Combine(store.TlsFolder(name), key + ".pem"), overwrite: true);
            }

            store.Write(context);
            await session.Out.WriteLineAsync(name);
            await session.FlushAsync();
            await session.Error.WriteLineAsync($"Successfully {(isNew ? "created" : "updated")} context \"{name}\"");
            return 0;
        });
    }

    private static ContextStore Store(Session session) => new(session.Configuration.Folder);

    private static EngineContext Default(Session session) =>
        new(ContextStore.Default, DefaultDescription, EngineConnection.DefaultHost(session));

    private static EngineContext Find(Session session, string name) =>
        Store(session).Find(name)
        ?? throw new CommandException(
            $"context \"{name}\": context not found: open {Path.Combine(Store(session).MetaFolder(name), "meta.json")}: no "
                + "such file or directory"
        );
}
