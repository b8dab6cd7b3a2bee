// Loads the configuration of a node. File, standard input and command line, in this order, are read as one text. A later line replaces
// an earlier one, except for "save", whose lines add up. The first error ends the loading, with the message that Redis prints.
//
// A line is a directive, followed by its arguments; '#' starts a comment only at the beginning of a line. Besides options, there are the
// directives include, rename-command, user and loadmodule. The caller reads the files and expands patterns: this layer has no I/O.
//
// A user is defined once. The exception is a main file that CONFIG REWRITE has written: its users replace those of included files.
using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Core;

namespace Hexad.Options;

/// <summary>The text of a file, or the reason why it could not be read.</summary>
public readonly record struct ConfigFileText(string Path, string? Text, string? Error)
{
    /// <summary>Whether the reason is that there is no such file.</summary>
    public bool IsMissing { get; init; }
}

/// <summary>Reads one file, or all files that match a pattern with * ? [ ], which may be none.</summary>
public delegate IReadOnlyList<ConfigFileText> ReadConfigFiles(string pathOrPattern);

/// <summary>The sources of a configuration.</summary>
public sealed class ConfigSources
{
    /// <summary>The file, or null.</summary>
    public string? Path { get; init; }

    /// <summary>The standard input, if the argument "-" was given.</summary>
    public string? StandardInput { get; init; }

    /// <summary>The options of the command line, as lines of a configuration file; see <see cref="ServerArguments"/>.</summary>
    public string? CommandLine { get; init; }

    /// <summary>The value of <see cref="ConfigLoader.ProtectedModeVariable"/>, which replaces that option's default; or null.</summary>
    public string? DefaultProtectedMode { get; init; }

    public required ReadConfigFiles Read { get; init; }

    /// <summary>Whether a command exists, for rename-command. Null: not checked.</summary>
    public Func<string, bool>? CommandExists { get; init; }

    /// <summary>Whether Redis or Valkey have a command that Hexad lacks: renaming it has no effect, and is no error.</summary>
    public Func<string, bool>? CommandIsMissing { get; init; }

    /// <summary>What is wrong with the name and the rules of a "user" line, or null. Without this function, they are not checked.</summary>
    public Func<string[], string?>? UserFault { get; init; }
}

/// <summary>Loads a configuration. It is valid if <see cref="Error"/> is null.</summary>
public sealed class ConfigLoader
{
    public const string ProtectedModeVariable = "HEXAD_PROTECTED_MODE";

    private const int MaxIncludeDepth = 32;
    private const int MinHz = 1;
    private const int MaxHz = 500;

    // As Redis: directives of older servers that have no effect any more are accepted with one argument.
    private static readonly string[] Obsolete =
        ["list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands", "standby-reports-primary"];

    private readonly ConfigSources _sources;
    private readonly List<string> _warnings = [];
    private readonly List<ConfigLine> _directives = [];
    private readonly HashSet<string> _warned = [];
    private readonly HashSet<string> _mainUsers = [];

    // Whether there is a command of this name, for the names that rename-command has changed.
    private readonly Dictionary<string, bool> _renamed = new(StringComparer.OrdinalIgnoreCase);

    // The last value that a line with the name of an option has given it, and the last one from a setting of a module.
    private readonly Dictionary<OptionId, (string[] Values, string Text)> _ofOptions = [];
    private readonly Dictionary<OptionId, (OptionRow Row, string Setting, string Text)> _ofModules = [];

    // The options of the command line follow the lines of the file.
    private int _fileLines;
    private bool _isRewritten;

    // The value of dir, once a line has set it.
    private string? _folder;

    private ConfigLoader(ConfigSources sources) => _sources = sources;

    public NodeOptions Options { get; } = new();

    /// <summary>Warnings for the log: about options whose feature is missing, and about adjusted values.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The message for standard error; null if the configuration is valid.</summary>
    public string? Error { get; private set; }

    /// <summary>The line that is not valid, and why: the part of <see cref="Error"/> that does not speak of files.</summary>
    public string? Fault { get; private set; }

    /// <summary>The directives, in the order in which they were read.</summary>
    public IReadOnlyList<ConfigLine> Directives => _directives;

    /// <summary>The line of <see cref="Fault"/>; null if no single line is at fault.</summary>
    public ConfigLine? FaultyLine { get; private set; }

    public static ConfigLoader Load(ConfigSources sources)
    {
        ConfigLoader loader = new(sources);
        string text = "";
        string? path = null;
        if (sources.DefaultProtectedMode is not (null or "" or "yes" or "no"))
        {
            loader.Error = (loader.Fault = ProtectedModeVariable + " must be yes or no.") + "\n";
            return loader;
        }

        if (sources.DefaultProtectedMode == "no") loader.Options.ProtectedMode = false;
        if (sources.Path is not null && !loader.TryReadMain(sources.Path, ref text, out path)) return loader;
        if (sources.StandardInput is { } input)
        {
            if (!loader.IsReadable(new ConfigFileText("-", input, null))) return loader;
            text = Joined(text, input);
        }

        loader._isRewritten = text.Contains(ConfigRewriter.Marker, StringComparison.Ordinal);
        loader._fileLines = text.Split('\n').Length;
        if (sources.CommandLine is not null) text += "\n" + sources.CommandLine;
        loader.Options.ConfigFile = path;
        if (loader.Lines(text, path, 0)) loader.Conclude();
        return loader;
    }

    private static string Joined(string text, string more) => text.Length == 0 || text[^1] == '\n' ? text + more : text + "\n" + more;

    private bool TryReadMain(string name, ref string text, out string? path)
    {
        path = null;
        foreach (ConfigFileText file in _sources.Read(name))
        {
            if (!IsReadable(file))
            {
                // "server -p 7000" reads as two file names, but the user means an option.
                if (name.StartsWith('-')) Error += "Options begin with two dashes, for example: --port 6380\n";
                return false;
            }

            text = Joined(text, file.Text!);
            path = file.Path;
        }

        if (path is null) WarnOfNoMatch(name);
        return true;
    }

    private void WarnOfNoMatch(string pattern) => Warn(pattern, "No configuration file matches the pattern '" + pattern + "'.");

    private bool IsReadable(ConfigFileText file)
    {
        if (file.Text is null) Fault = "can't open config file '" + file.Path + "': " + file.Error;
        else if (TextFile.FaultOf(file.Text) is { } fault) Fault = "config file '" + file.Path + "' " + fault;
        else return true;
        Error = "Fatal error, " + Fault + "\n";
        return false;
    }

    private bool Lines(string text, string? path, int depth)
    {
        string[] lines = text.Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i].Trim(' ', '\t', '\r', '\n');
            if (line.Length == 0 || line[0] == '#') continue;
            bool isOnCommandLine = depth == 0 && i >= _fileLines;
            ConfigLine directive = new(isOnCommandLine ? null : path, i + 1, line);
            _directives.Add(directive);
            string? fault = Line(line, depth, isOnCommandLine);
            if (fault is not null || Error is not null) FaultyLine ??= directive;
            if (Error is not null) return false;
            if (fault is null) continue;
            Fault = "'" + WithoutSecrets(line) + "'\n" + fault + (LineHints.For(line) is { } hint ? "\n" + hint : "");
            Error = Head() + "Reading the configuration file, at line " + (i + 1).ToString(CultureInfo.InvariantCulture)
                + "\n>>> " + Fault + "\n"
                + (isOnCommandLine ? "(on the command line)\n" : path is null ? "" : "(in " + path + ")\n");
            return false;
        }

        return true;
    }

    // The message goes to a terminal or a log.
    private static string WithoutSecrets(string line)
    {
        string[] words = line.Split(' ', '\t');
        bool isUser = words[0].Equals("user", StringComparison.OrdinalIgnoreCase);
        if (!isUser && NodeOptions.Find(words[0])?.Is(OptionTraits.Sensitive) != true) return line;
        for (int i = 1; i < words.Length; i++)
            if (!isUser || words[i].AsSpan().ContainsAny('>', '<')) words[i] = "(redacted)";
        return string.Join(' ', words);
    }

    private static string Head() => "\n*** FATAL CONFIG FILE ERROR (Redis " + Versions.Redis + ") ***\n";

    /// <returns>What is wrong with the line, or null. An error in an included file is already in <see cref="Error"/>.</returns>
    private string? Line(string line, int depth, bool isOnCommandLine)
    {
        string[]? words = ConfigTokens.Split(line);
        if (words is null) return OptionErrors.UnbalancedQuotes;
        if (words.Length == 0) return null;
        string directive = words[0].ToLowerInvariant();
        ReadOnlySpan<string> values = words.AsSpan(1);
        OptionRow? row = NodeOptions.Find(directive);
        if (row is not null) return NamedOption(row, values, isIncluded: depth > 0);
        if (values.Length == 1 && Array.IndexOf(Obsolete, directive) >= 0) return null;
        if (ForeignOptions.Has(directive))
        {
            Warn(directive, "Option '" + directive + "' has no effect in Hexad.");
            return null;
        }

        return directive switch
        {
            "include" when values.Length == 1 => Include(values[0], depth),
            "rename-command" when values.Length == 2 => Rename(values[0], values[1]),
            "user" when values.Length >= 1 => User(values.ToArray(), isIncluded: depth > 0),
            "loadmodule" when values.Length >= 1 => Module(values[0], values[1..], isOnCommandLine),
            "sentinel" => values.Length == 0 ? null : OptionErrors.SentinelDirective,
            _ when ForeignOptions.IsOfModule(directive) => ModuleOption(directive, values, isOnCommandLine),
            _ => NodeOptions.Suggest(directive) is { } question ? OptionErrors.BadDirective + "\n" + question : OptionErrors.BadDirective,
        };
    }

    private string? NamedOption(OptionRow row, ReadOnlySpan<string> values, bool isIncluded)
    {
        if (Option(row, values, isIncluded) is { } fault) return fault;
        _ofOptions[row.Id] = (values.ToArray(), Options.GetText(row));
        return null;
    }

    private string? Option(OptionRow row, ReadOnlySpan<string> values, bool isIncluded)
    {
        if (Options.SetFromFile(row, values) is { } fault) return fault;
        if (Options.WarningAbout(row) is { } warning) Warn(row.Name, warning);
        if (isIncluded) Options.Included.Values[row.Id] = Options.GetText(row);
        if (row.Id == OptionId.Directory) _folder = Options.Directory;
        return null;
    }

    private string? Include(string name, int depth)
    {
        if (depth == MaxIncludeDepth) return "Too many nested include directives";
        IReadOnlyList<ConfigFileText> files = InFolder(name) ?? _sources.Read(name);
        if (files.Count == 0) WarnOfNoMatch(name);
        foreach (ConfigFileText file in files)
        {
            if (!IsReadable(file) || !Lines(file.Text!, file.Path, depth + 1)) return null;
        }

        return null;
    }

    // As Redis, which changes its working directory at once: after a line with dir, a relative path starts there. Null if nothing is there.
    private IReadOnlyList<ConfigFileText>? InFolder(string name)
    {
        if (string.IsNullOrEmpty(_folder) || System.IO.Path.IsPathRooted(name)) return null;
        IReadOnlyList<ConfigFileText> files = _sources.Read(_folder + "/" + name);
        return files is [] or [{ IsMissing: true }] ? null : files;
    }

    private string? Rename(string name, string newName)
    {
        if (_sources.CommandExists is { } isInTable)
        {
            bool Exists(string command) => _renamed.TryGetValue(command, out bool exists) ? exists : isInTable(command);
            if (!Exists(name))
            {
                if (_sources.CommandIsMissing?.Invoke(name) != true) return "No such command in rename-command";
                Warn(name, "rename-command " + name + " has no effect: Hexad does not have this command.");
                return null;
            }

            _renamed[name] = false;
            if (newName.Length > 0 && Exists(newName)) return "Target command name already exists";
            if (newName.Length > 0) _renamed[newName] = true;
        }

        Options.RenamedCommands.Add((name, newName));
        return null;
    }

    private string? User(string[] values, bool isIncluded)
    {
        string name = values[0];
        bool isNew = isIncluded ? Options.Included.Users.TryAdd(name, values) : _mainUsers.Add(name);
        bool isInBoth = _mainUsers.Contains(name) && Options.Included.Users.ContainsKey(name);
        if (!isNew || (isInBoth && !_isRewritten)) return OptionErrors.DuplicateUser(name);
        if (_sources.UserFault?.Invoke(values) is { } fault) return fault;
        if (!isInBoth) Options.Users.Add(values);
        else
        {
            if (!isIncluded) Options.Users[Options.Users.IndexOf(Options.Included.Users[name])] = values;
            Warn("user " + name, "The user '" + name + "' of an included file is replaced by the line in the main configuration file.");
        }

        return null;
    }

    private string? Module(string path, ReadOnlySpan<string> arguments, bool isOnCommandLine)
    {
        if (!BuiltInModules.Has(path))
        {
            Warn(path, "Module '" + path + "' is not loaded: Hexad does not support modules.");
            return null;
        }

        Warn(path, "Module '" + path + "' is not loaded: Hexad has its commands built in.");
        for (int i = 0; i < arguments.Length; i += 2)
        {
            string setting = "Argument '" + arguments[i] + "' of module '" + path + "'";
            ReadOnlySpan<string> value = arguments[(i + 1)..Math.Min(i + 2, arguments.Length)];
            if (BuiltInModules.OptionOfArgument(arguments[i]) is { } row) ModuleSetting(setting, row, value, isOnCommandLine);
            else Warn(setting, setting + " has no effect: Hexad has no such option.");
        }

        return null;
    }

    private string? ModuleOption(string name, ReadOnlySpan<string> values, bool isOnCommandLine)
    {
        if (values.IsEmpty) return OptionErrors.NoModuleValue;
        if (BuiltInModules.OptionOfDirective(name) is { } row) ModuleSetting("Module option '" + name + "'", row, values, isOnCommandLine);
        else Warn(name, "Module option '" + name + "' has no effect: Hexad does not support modules.");
        return null;
    }

    // A module may accept a value that the option does not, so that is no error. CONFIG REWRITE leaves these lines as they are, like those
    // of included files.
    private void ModuleSetting(string setting, OptionRow row, ReadOnlySpan<string> value, bool isOnCommandLine)
    {
        // As in RedisTimeSeries, an option of series wins over the argument wherever its line is.
        bool yields = BuiltInModules.IsOfSeries(row) && _ofOptions.ContainsKey(row.Id);
        if (Option(row, value, isIncluded: !isOnCommandLine && !yields) is { } fault)
            Warn(setting, setting + " has no effect, since it is no value for " + row.Name + ": " + fault);
        else _ofModules[row.Id] = (row, setting, Options.GetText(row));
        if (yields) _ = Options.SetFromFile(row, _ofOptions[row.Id].Values);
    }

    private void WarnOfConflicts()
    {
        foreach ((OptionRow row, string setting, string ofModule) in _ofModules.Values)
        {
            if (!_ofOptions.TryGetValue(row.Id, out (string[] Values, string Text) named) || named.Text == ofModule) continue;
            string used = Options.GetText(row);
            string other = used == ofModule ? named.Text : ofModule;
            _warnings.Add(setting + " conflicts with option '" + row.Name + "': '" + used + "' is used, and not '" + other + "'.");
        }
    }

    private void Warn(string about, string warning)
    {
        if (_warned.Add(about)) _warnings.Add(warning);
    }

    private void Conclude()
    {
        WarnOfConflicts();
        Fault = Options.ClusterEnabled && Options.ReplicaOf.Host is not null ? OptionErrors.ReplicaOfInCluster : Options.Contradiction;
        if (Fault is not null) Error = Head() + Fault + "\n";

        if (Options.IsSharded && Options.Databases != Options.ClusterDatabases)
        {
            if (Options.Databases != 16)
                _warnings.Add("WARNING: Changing databases number from " + Options.Databases + " to " + Options.ClusterDatabases
                    + " since we are in cluster mode");
            Options.Databases = Options.ClusterDatabases;
        }

        Options.Hz = Math.Clamp(Options.Hz, MinHz, MaxHz);
    }
}
