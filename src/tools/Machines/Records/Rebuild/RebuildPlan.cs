using System.Collections.Generic;
using System.Text.Json;
using System.Text.Json.Serialization;

using Hexad.Backup;
using Hexad.Client;
using Hexad.Core;

namespace Hexad.Machines;

/// <summary>The numbers are stored.</summary>
internal enum RebuildStage
{
    Planned = 0,

    /// <summary>The cluster may have some of the keys. Only its machines can log in.</summary>
    Copying = 1,

    /// <summary>The data is whole, and clients may have changed it, so it is never copied again.</summary>
    Admitting = 2,
}

/// <summary>What <c>create --from-backup</c> leaves to the service of the first machine. The file exists until that is done.</summary>
internal sealed record RebuildPlan
{
    public const string WayOut = "To begin anew, as with another --until or more memory, stop the services of the new machines, and move "
        + "their directories away. 'hexad restore' in an ordinary new cluster also takes parts of a backup.";

    private const string FileName = "rebuild";

    public RebuildStage Stage { get; init; }

    public required ChosenBackup Point { get; init; }

    /// <summary>The number of machines with which the cluster is formed.</summary>
    public required int MachineCount { get; init; }

    /// <summary>The users and options; null for none.</summary>
    public byte[]? Settings { get; init; }

    /// <summary>Whether the backup lacks the applications' password.</summary>
    public required bool HasNewPassword { get; init; }

    /// <summary>See <see cref="ClientPorts.Text"/>.</summary>
    public required string Ports { get; init; }

    /// <summary>The lines that <c>create</c> prints, also when it is repeated.</summary>
    public required IReadOnlyList<string> Remarks { get; init; }

    /// <summary>The members that later releases have added.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? UnknownMembers { get; set; }

    public static bool Exists(MachineDirectory machine) => Files.Exists(machine.PathOf(FileName));

    /// <summary>Null if there is none.</summary>
    public static RebuildPlan? Of(MachineDirectory machine)
    {
        string file = machine.PathOf(FileName);
        if (GeneratedFile.Read(file) is { } text) return JsonSerializer.Deserialize(text, RebuildJson.Default.RebuildPlan);
        return Files.Exists(file) ? throw new MachineException($"{file} is damaged. {WayOut}") : null;
    }

    public void Save(MachineDirectory machine) =>
        GeneratedFile.Write(machine.PathOf(FileName), JsonSerializer.Serialize(this, RebuildJson.Default.RebuildPlan) + "\n");

    public RebuildPlan Advance(MachineDirectory machine, RebuildStage next)
    {
        Invariant.That(next == Stage + 1);
        RebuildPlan advanced = this with { Stage = next };
        advanced.Save(machine);
        return advanced;
    }

    public void Finish(MachineDirectory machine)
    {
        Invariant.That(Stage == RebuildStage.Admitting);
        MachineDirectory.Delete(machine.PathOf(FileName));
    }
}
