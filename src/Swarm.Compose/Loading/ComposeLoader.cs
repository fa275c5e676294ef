using Swarm.Compose.Tree;
using Swarm.Compose.Variables;
using Swarm.Engine.Configuration;

namespace Swarm.Compose.Loading;

/// <summary>
/// Loads compose files. Handles variables, `extends`, `include`, the merge of several files, and profiles.
/// </summary>
public sealed class ComposeLoader
{
    /// <summary>Maximum depth of included files and of extended services.</summary>
    private const int MaxNesting = 32;

    private const string Services = "services";
    private static readonly string[] Resources = [Services, "networks", "volumes", "secrets", "configs"];
    private readonly ComposeOptions _options;
    private readonly List<string> _remarks = [];
    private readonly HashSet<string> _unset = new(StringComparer.Ordinal);

    private ComposeLoader(ComposeOptions options) => _options = options;

    /// <exception cref="ComposeException">A file is invalid or does not exist.</exception>
    public static ComposeProject Load(ComposeOptions options) => new ComposeLoader(options).Load();

    private ComposeProject Load()
    {
        var files = _options.Files.Select(file => file == "-" ? file : Path.GetFullPath(file, _options.WorkingFolder)).ToList();
        var folder = files[0] == "-" ? _options.WorkingFolder : Path.GetDirectoryName(files[0])!;
        var variables = Combine(
            EnvironmentFiles(folder, _options.EnvironmentFiles, _options.WorkingFolder, _options.Variables),
            WithName(_options.Variables)
        );
        var root = Profiles.Filter(LoadProject(files, folder, variables, MaxNesting), ActiveProfiles(variables));
        _remarks.AddRange(_unset.Select(name => $"variable {name} is not set: using an empty string"));
        return new ComposeProject(_options.StackName, root, folder, variables, _remarks)
        {
            HasRawEnvironmentFiles = _options.HasRawEnvironmentFiles,
        };
    }

    private ComposeMap LoadProject(IReadOnlyList<string> files, string folder, Func<string, string?> variables, int nesting)
    {
        var root = ComposeMap.Empty(new Origin(files[0], 1));
        foreach (var file in files)
        {
            foreach (var document in Read(file, variables))
            {
                var result = ResolveServices(document, file, folder, variables, nesting);
                root = Merging.Merge(root, ResolveIncludes(result, file, folder, variables, nesting));
            }
        }

        return root;
    }

    private IEnumerable<ComposeMap> Read(string file, Func<string, string?> variables)
    {
        IReadOnlyList<ComposeMap> documents;
        try
        {
            var name = file == "-" ? "stdin" : DisplayPath(file);
            using var text = Open(file, name);
            documents = YamlTree.Read(name, text);
        }
        catch (TextFileException e)
        {
            throw new ComposeException(e.Message, e);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ComposeException($"open {file}: no such file or directory", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ComposeException($"{file}: {e.Message}", e);
        }

        if (_options.SkipsInterpolation)
        {
            return documents;
        }

        var interpolation = new Interpolation(variables, name => _unset.Add(name));
        return documents.Select(document => (ComposeMap)interpolation.Apply(document));
    }

    private TextReader Open(string file, string name)
    {
        if (file != "-")
        {
            return new StringReader(TextFile.Read(file, name));
        }

        return _options.InputBytes is { } bytes ? new StringReader(TextFile.Read(bytes, name)) : _options.Input;
    }

    /// <summary>Converts all services to canonical form and resolves `extends`.</summary>
    private ComposeMap ResolveServices(ComposeMap document, string file, string folder, Func<string, string?> variables, int nesting)
    {
        if (document[Services] is not ComposeMap services)
        {
            return document[Services] is null or ComposeScalar { IsNull: true }
                ? document
                : throw new ComposeException($"{document[Services]!.At}: services: must be a mapping");
        }

        var extending = new Extending(CanonicalOf(services, folder), name => Base(name, folder, variables, nesting - 1), file, folder);
        return document.With(Services, extending.All());
    }

    private static ComposeMap CanonicalOf(ComposeMap services, string folder)
    {
        foreach (var (name, value) in services.Entries.Where(entry => !Section.IsExtension(entry.Key)))
        {
            var service = value as ComposeMap ?? throw new ComposeException($"{value.At}: services.{name}: must be a mapping");
            services = services.With(name, CanonicalService.Of(service, folder, $"services.{name}") with { Tag = value.Tag });
        }

        return services;
    }

    /// <summary>Loads the services of another file, which a service extends.</summary>
    private ComposeMap Base(string path, string folder, Func<string, string?> variables, int nesting)
    {
        if (nesting == 0)
        {
            throw new ComposeException($"{DisplayPath(path)}: circular extends");
        }

        var file = ComposePaths.Absolute(folder, path);
        return Read(file, variables)
            .Aggregate(ComposeMap.Empty(new Origin(file, 1)), (all, document) =>
                ResolveServices(document, file, Path.GetDirectoryName(file)!, variables, nesting)[Services] is ComposeMap services
                    ? Merging.Merge(all, services, Services)
                    : all
            );
    }

    private ComposeMap ResolveIncludes(ComposeMap document, string file, string folder, Func<string, string?> variables, int nesting)
    {
        if (document["include"] is not { } value)
        {
            return document;
        }

        if (nesting == 0)
        {
            throw new ComposeException($"{value.At}: circular include");
        }

        var result = document.With("include", null);
        foreach (var item in value is ComposeList list ? list.Items : throw new ComposeException($"{value.At}: include: must be a list"))
        {
            result = AddIncluded(result, LoadIncluded(item, folder, variables, nesting - 1), DisplayPath(file));
        }

        return result;
    }

    private ComposeMap LoadIncluded(ComposeValue item, string folder, Func<string, string?> variables, int nesting)
    {
        if (item is ComposeScalar short_)
        {
            item = ComposeMap.Empty(item.At).With("path", short_);
        }

        var section = new Section(
            item as ComposeMap ?? throw new ComposeException($"{item.At}: include: must be a path or a mapping"),
            "include",
            _remarks
        );
        var files = (section.Texts("path") ?? throw section.Error("path is missing"))
            .Select(path => ComposePaths.Absolute(folder, path))
            .ToList();
        var projectFolder = section.Text("project_directory") is { } named
            ? ComposePaths.Absolute(folder, named)
            : Path.GetDirectoryName(files[0])!;
        var environment = EnvironmentFiles(projectFolder, section.Texts("env_file") ?? [], folder, variables);
        section.End();
        return LoadProject(files, projectFolder, Combine(environment, variables), nesting);
    }

    private static ComposeMap AddIncluded(ComposeMap result, ComposeMap included, string file)
    {
        foreach (var kind in Resources)
        {
            if (included[kind] is not ComposeMap theirs)
            {
                continue;
            }

            var mine = result[kind] as ComposeMap ?? ComposeMap.Empty(theirs.At);
            foreach (var (name, value) in theirs.Entries)
            {
                mine =
                    mine[name] is not { } before || YamlText.Of(before) == YamlText.Of(value)
                        ? mine.With(name, value)
                        : throw new ComposeException($"{file}: {kind}.{name} conflicts with the definition at {value.At}");
            }

            result = result.With(kind, mine);
        }

        return result;
    }

    private OrderedDictionary<string, string?> EnvironmentFiles(
        string folder,
        IReadOnlyList<string> named,
        string namedFrom,
        Func<string, string?> variables
    )
    {
        var found = new OrderedDictionary<string, string?>(StringComparer.Ordinal);
        IReadOnlyList<string> files =
            named.Count > 0 ? [.. named.Select(file => ComposePaths.Absolute(namedFrom, file))] : [Path.Combine(folder, ".env")];
        foreach (var file in files.Where(file => named.Count > 0 || File.Exists(file)))
        {
            foreach (
                var (name, value) in EnvironmentFile.Read(file, name => variables(name) ?? found.GetValueOrDefault(name), _remarks.Add)
            )
            {
                found[name] = value;
            }
        }

        return found;
    }

    /// <summary>Combines variables. The caller's variables take precedence over those from the file.</summary>
    private static Func<string, string?> Combine(OrderedDictionary<string, string?> file, Func<string, string?> overrides) =>
        file.Count == 0 ? overrides : name => overrides(name) ?? file.GetValueOrDefault(name);

    private Func<string, string?> WithName(Func<string, string?> variables) =>
        name => name == "COMPOSE_PROJECT_NAME" ? _options.StackName : variables(name);

    private IReadOnlySet<string> ActiveProfiles(Func<string, string?> variables) =>
        _options.Profiles.Count > 0
            ? _options.Profiles
            : (variables("COMPOSE_PROFILES") ?? "")
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .ToHashSet(StringComparer.Ordinal);

    private string DisplayPath(string file) =>
        Path.GetRelativePath(_options.WorkingFolder, file) is var relative && !relative.StartsWith("..", StringComparison.Ordinal)
            ? relative
            : file;
}
