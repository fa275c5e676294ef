using Swarm.Compose.Tree;
using Swarm.Compose.Variables;
using Swarm.Linux;

namespace Swarm.Compose.Loading;

/// <summary>
/// Loads compose files. Handles variables, `extends`, `include`, the merge of several files, and profiles.
/// </summary>
public sealed class ComposeLoader
{
    /// <summary>Maximum depth of files that include or extend one another.</summary>
    private const int MaxNesting = 32;

    /// <summary>Maximum number of compose files. One counts each time that it is included.</summary>
    private const int MaxFiles = 2000;

    private const string Services = "services";
    private static readonly string[] Resources = [Services, "networks", "volumes", "secrets", "configs"];
    private readonly ComposeOptions _options;
    private readonly ComposeBudget _budget = new();
    private readonly Stack<string> _extending = [];
    private readonly List<string> _remarks = [];
    private readonly HashSet<string> _unset = new(StringComparer.Ordinal);
    private readonly UnsetSources _sources = new(_ => null);
    private int _files;

    private ComposeLoader(ComposeOptions options) => _options = options;

    /// <exception cref="ComposeException">A file is invalid or does not exist.</exception>
    public static ComposeProject Load(ComposeOptions options) => new ComposeLoader(options).Load();

    /// <summary>Adds the variables of the working directory, which may name the compose files.</summary>
    internal static ComposeOptions WithVariables(ComposeOptions options)
    {
        var loader = new ComposeLoader(options);
        return options with { Variables = loader.VariablesIn(options.WorkingFolder), UnsetIn = loader.UnsetIn };
    }

    private Func<string, string?> VariablesIn(string folder) =>
        Combine(
            EnvironmentFiles(folder, _options.EnvironmentFiles, _options.WorkingFolder, _options.Variables),
            WithName(_options.Variables)
        );

    private ComposeProject Load()
    {
        var files = _options.Files.Select(file => file == "-" ? file : Path.GetFullPath(file, _options.WorkingFolder)).ToList();
        var folder = files[0] == "-" ? _options.WorkingFolder : Path.GetDirectoryName(files[0])!;
        var variables = VariablesIn(folder);
        var root = Profiles.Filter(LoadProject(files, folder, variables, MaxNesting), ActiveProfiles(variables));
        _remarks.AddRange(_unset.Select(name => $"variable {name} is not set: using an empty string"));
        return new ComposeProject(_options.StackName, root, folder, variables, _remarks)
        {
            HasRawEnvironmentFiles = _options.HasRawEnvironmentFiles,
            UnsetIn = UnsetIn,
        };
    }

    /// <summary>The caller's variables take precedence over those from files.</summary>
    private string? UnsetIn(string name) => _options.Variables(name) is null ? _sources.Of(name) : _options.UnsetIn(name);

    private ComposeMap LoadProject(IReadOnlyList<string> files, string folder, Func<string, string?> variables, int nesting)
    {
        var root = ComposeMap.Empty(new Origin(files[0], 1));
        foreach (var file in files)
        {
            foreach (var document in Read(file, variables))
            {
                var result = ResolveServices(document, file, folder, variables, nesting);
                root = new Merging(_budget).Merge(root, ResolveIncludes(result, file, folder, variables, nesting));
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
            var text = TextOf(file, name);
            if (++_files > MaxFiles)
            {
                throw ComposeBudget.Exceeded(new Origin(name, 1), $"{MaxFiles} compose files");
            }

            // Comments and spaces make no values, and the parser reads them slowly.
            _budget.Step(text.Length / 4, new Origin(name, 1));
            documents = YamlTree.Read(name, new StringReader(text), _budget);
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

        var interpolation = new Interpolation(variables, name => _unset.Add(name), _budget) { UnsetIn = UnsetIn };
        return documents.Select(document => (ComposeMap)interpolation.Apply(document));
    }

    private string TextOf(string file, string name)
    {
        if (file != "-")
        {
            return TextFile.Read(file, name);
        }

        return _options.InputBytes is { } bytes ? TextFile.Read(bytes, name) : _options.Input.ReadToEnd();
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

        var bases = new Dictionary<string, ComposeMap>(StringComparer.Ordinal);
        var canonical = services.Select((name, value) => Section.IsExtension(name) ? value : CanonicalOf(name, value, folder));
        return document.With(Services, new Extending(canonical, BaseFile, file, folder, _extending, _budget).All());

        ComposeMap BaseFile(string path, Origin at) =>
            bases.GetValueOrDefault(path) ?? (bases[path] = Base(path, at, folder, variables, nesting));
    }

    private ComposeMap CanonicalOf(string name, ComposeValue value, string folder)
    {
        var service = value as ComposeMap ?? throw new ComposeException($"{value.At}: services.{name}: must be a mapping");
        return new CanonicalService(folder, $"services.{name}", _budget).Of(service) with { Tag = value.Tag };
    }

    /// <summary>Loads the services of another file, which a service extends.</summary>
    private ComposeMap Base(string path, Origin at, string folder, Func<string, string?> variables, int nesting)
    {
        if (nesting <= 0)
        {
            throw new ComposeException($"{at}: circular extends, or more than {MaxNesting} levels of files");
        }

        var file = ComposePaths.Absolute(folder, path);
        var all = ComposeMap.Empty(new Origin(file, 1));
        foreach (var document in Read(file, variables))
        {
            if (ResolveServices(document, file, Path.GetDirectoryName(file)!, variables, nesting - 1)[Services] is ComposeMap services)
            {
                all = new Merging(_budget).Merge(all, services, Services);
            }
        }

        return all;
    }

    private ComposeMap ResolveIncludes(ComposeMap document, string file, string folder, Func<string, string?> variables, int nesting)
    {
        if (document["include"] is not { } value)
        {
            return document;
        }

        if (nesting <= 0)
        {
            throw new ComposeException($"{value.At}: circular include, or more than {MaxNesting} levels of files");
        }

        var items = (value as ComposeList)?.Items ?? throw new ComposeException($"{value.At}: include: must be a list");
        var included = items.Select(item => LoadIncluded(item, folder, variables, nesting - 1)).ToList();
        return Resources.Aggregate(document.With("include", null), (all, kind) => AddIncluded(all, kind, included, DisplayPath(file)));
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
        var files = (section.Texts("path") ?? []).Select(path => Absolute(folder, path, item.At)).ToList();
        if (files.Count == 0)
        {
            throw section.Error("path is missing");
        }

        var projectFolder = Absolute(folder, section.Text("project_directory") ?? Path.GetDirectoryName(files[0]) ?? "/", item.At);
        var environment = EnvironmentFiles(projectFolder, section.Texts("env_file") ?? [], folder, variables);
        section.End();
        return LoadProject(files, projectFolder, Combine(environment, variables), nesting);
    }

    private string Absolute(string folder, string path, Origin at)
    {
        _budget.AddText(folder.Length, at);
        return ComposePaths.Absolute(folder, path);
    }

    private ComposeMap AddIncluded(ComposeMap result, string kind, IEnumerable<ComposeMap> included, string file)
    {
        var theirs = included.Select(project => project[kind]).OfType<ComposeMap>().ToList();
        if (theirs.Count == 0)
        {
            return result;
        }

        var mine = result[kind] as ComposeMap ?? ComposeMap.Empty(theirs[0].At);
        var entries = new OrderedDictionary<string, ComposeValue>(mine.Entries, StringComparer.Ordinal);
        foreach (var (name, value) in theirs.SelectMany(map => map.Entries))
        {
            _budget.Read(name.Length, value.At);
            if (entries.TryGetValue(name, out var before) && YamlText.Of(before) != YamlText.Of(value))
            {
                throw new ComposeException($"{file}: {kind}.{name} conflicts with the definition at {value.At}");
            }

            entries[name] = value;
        }

        return result.With(kind, mine with { Entries = entries });
    }

    private OrderedDictionary<string, string?> EnvironmentFiles(
        string folder,
        IReadOnlyList<string> named,
        string namedFrom,
        Func<string, string?> variables
    )
    {
        var found = new OrderedDictionary<string, string?>(StringComparer.Ordinal);
        var files = named.Select(file => ComposePaths.Absolute(namedFrom, file)).DefaultIfEmpty(Path.Combine(folder, ".env"));
        foreach (var file in files.Where(file => named.Count > 0 || (!_options.SkipsDotEnv && File.Exists(file))))
        {
            foreach (var (name, value) in EnvironmentFile.Read(file, ValueOf, _remarks.Add, _budget, _sources))
            {
                found[name] = value;
            }
        }

        return found;

        string? ValueOf(string name) => variables(name) ?? found.GetValueOrDefault(name);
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
