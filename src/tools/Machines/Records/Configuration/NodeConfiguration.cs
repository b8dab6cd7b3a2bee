using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Options;

namespace Hexad.Machines;

/// <summary>What one node would get from its files at the next start, and what it has got at the last one.</summary>
internal sealed class NodeConfiguration
{
    /// <summary>The name under which the renamed commands are among the <see cref="Values"/>.</summary>
    public const string Renames = "rename-command";

    private readonly string _startedFile;

    public NodeConfiguration(MachineDirectory machine, int index, ConfigLayout layout)
    {
        var configs = new NodeConfigs(machine);
        var texts = new Dictionary<string, string>(layout.Texts) { [configs.SecretsFile] = configs.SecretsText() };
        DirectiveRules rules = MachineSystem.Current.DirectiveRules;
        (Index, File, _startedFile) = (index, configs.FileOf(index), machine.AcceptedOptionsFile(index));
        Loaded = ConfigLoader.Load(new ConfigSources
        {
            Path = File,
            CommandLine = ServerArguments.Parse(configs.ServerArguments).Lines,
            Read = path => texts.TryGetValue(path, out string? text) ? [new(path, text, null)] : ConfigText.ReadIncluded(path),
            CommandExists = rules.CommandExists,
            CommandIsMissing = rules.CommandIsMissing,
            UserFault = rules.UserFault,
        });
        Edits = [.. Loaded.Directives.Where(line =>
            line.Path is { } path && path != configs.SecretsFile && !layout.GeneratedFiles.Contains(path))];
        Started = machine.AcceptedOptions(index);
    }

    public int Index { get; }

    public string File { get; }

    public ConfigLoader Loaded { get; }

    public NodeOptions Options => Loaded.Options;

    /// <summary>The lines of the operator's files.</summary>
    public IReadOnlyList<ConfigLine> Edits { get; }

    /// <summary>The <see cref="Values"/> of the last start; null if they are unknown.</summary>
    public IReadOnlyDictionary<string, string>? Started { get; }

    /// <summary>The options that the operator's files decide, without secrets.</summary>
    public IReadOnlyDictionary<string, string> Values => field ??= FindValues();

    /// <summary>File and line, as an editor shows them. The file may still await its migration, which moves the lines.</summary>
    public static string PlaceOf(ConfigLine line)
    {
        List<string> stored = [.. ConfigText.Lines(ConfigText.Read(line.Path ?? "") ?? "").Select(static text => text.Trim(' ', '\t'))];
        int number = stored.ElementAtOrDefault(line.Number - 1) == line.Text ? line.Number : stored.LastIndexOf(line.Text) + 1;
        return number > 0 ? $"{line.Path}, line {number}" : $"{line.Path}";
    }

    /// <summary>The line that decides an option; null if it has its default.</summary>
    public ConfigLine? LineOf(string name) => Loaded.Directives.LastOrDefault(line => ConfigText.OptionOf(line.Text)?.Name == name);

    /// <summary>The same, if that line is the operator's.</summary>
    public ConfigLine? EditOf(string name) => LineOf(name) is { } line && Edits.Contains(line) ? line : null;

    public string ValueOf(string name) => NodeOptions.Find(name) is { } row ? Options.GetText(row) : Values.GetValueOrDefault(name, "");

    /// <summary>The options whose lines were changed, added or deleted since the last start.</summary>
    public IEnumerable<string> ChangedSinceStart() => Started is null ? []
        : Values.Keys.Union(Started.Keys).Where(name => Started.GetValueOrDefault(name) != ValueOf(name));

    public void RecordStart() =>
        GeneratedFile.Write(_startedFile, ConfigText.Join(Values.Select(static it => $"{it.Key} {ConfigTokens.Quote(it.Value)}")));

    private Dictionary<string, string> FindValues()
    {
        Dictionary<string, string> values = Edits.Select(static line => ConfigText.OptionOf(line.Text)).OfType<OptionRow>().Distinct()
            .Where(row => !row.Is(OptionTraits.Sensitive) && EditOf(row.Name) is not null)
            .ToDictionary(static row => row.Name, Options.GetText);
        // The new name of a command may be a secret.
        if (Options.RenamedCommands.Count > 0) values[Renames] = string.Join(' ', Options.RenamedCommands.Select(static it => it.Name));
        return values;
    }
}
