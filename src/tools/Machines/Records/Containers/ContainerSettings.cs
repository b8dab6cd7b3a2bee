using System;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>What <c>hexad run</c> was given at its last start. Its service and the verbs read that from a file.</summary>
/// <param name="Name">The host name that leads to this container.</param>
/// <param name="PeerSource">See <see cref="PeerList.Read"/>.</param>
/// <param name="SecretsFolder">See <see cref="MountedSecrets"/>; empty for none.</param>
internal sealed record ContainerSettings(string Name, string PeerSource, string SecretsFolder)
{
    /// <summary>The computer that it shares with other containers; empty if that is unknown.</summary>
    public string RunsOn { get; init; } = "";

    /// <summary>The value of the nodes' option <c>bind</c>.</summary>
    public required string Bind { get; init; }

    /// <summary>The options that describe the whole cluster, as arguments of <c>hexad apply</c>.</summary>
    public string[] ClusterArguments { get; init; } = [];

    /// <summary>The options that choose a backup and a time for a new cluster.</summary>
    public string[] RestoreArguments { get; init; } = [];

    /// <summary>What a new cluster does with a backup that it finds; empty if it waits for a choice.</summary>
    public string ExistingBackup { get; init; } = "";

    /// <summary>See <see cref="UsedChoice.Repetition"/>.</summary>
    public long ChoiceRepetition { get; init; }

    /// <summary>The names of its <c>HEXAD_*</c> variables that mean nothing.</summary>
    public string[] UnknownVariables { get; init; } = [];

    /// <summary>The names of all containers, this one included. A mounted file may change at any time.</summary>
    public string[] Peers => PeerList.Read(PeerSource);

    public MountedSecrets Secrets => new(SecretsFolder);

    /// <summary>Null unless <c>hexad run</c> runs this machine.</summary>
    public static ContainerSettings? Of(MachineDirectory machine)
    {
        if (GeneratedFile.Read(new ContainerFolder(machine).SettingsFile) is not { } text) return null;
        ILookup<string, string> lines = text.Split('\n').Select(static line => line.Split(' ', 2))
            .ToLookup(static words => words[0], static words => Uri.UnescapeDataString(words.ElementAtOrDefault(1) ?? ""));
        string Value(string name) => lines[name].FirstOrDefault("");
        return new ContainerSettings(Value("name"), Value("peers"), Value("secrets"))
        {
            RunsOn = Value("runs-on"),
            Bind = Value("bind"),
            ClusterArguments = [.. lines["argument"]],
            RestoreArguments = [.. lines["restore"]],
            UnknownVariables = [.. lines["unknown-variable"]],
            ExistingBackup = Value("existing-backup"),
            ChoiceRepetition = InfoFields.NumberIn(Value("repeat-choice")) ?? 0,
        };
    }

    /// <summary>A sentence for each thing that it was given, and cannot use.</summary>
    public string[] Mistakes() =>
    [
        .. UnknownVariables.Select(static name => $"The variable {name} is no option of 'hexad run'."),
        .. Secrets.Folders().Select(static path => $"{path} is a directory. Docker makes one if the file that it should mount is missing."),
    ];

    public void RequireNoMistake()
    {
        if (Mistakes() is [_, ..] mistakes) throw new MachineException(string.Join('\n', mistakes));
    }

    public void Save(MachineDirectory machine)
    {
        (string Name, string Value)[] lines =
        [
            ("name", Name), ("peers", PeerSource), ("secrets", SecretsFolder), ("runs-on", RunsOn), ("bind", Bind),
            ("existing-backup", ExistingBackup), ("repeat-choice", $"{ChoiceRepetition}"),
            .. ClusterArguments.Select(static argument => ("argument", argument)),
            .. RestoreArguments.Select(static argument => ("restore", argument)),
            .. UnknownVariables.Select(static name => ("unknown-variable", name)),
        ];
        GeneratedFile.Write(new ContainerFolder(machine).SettingsFile,
            string.Concat(lines.Select(static line => $"{line.Name} {Uri.EscapeDataString(line.Value)}\n")));
    }
}
