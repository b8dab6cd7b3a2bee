using System;
using System.Linq;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Records store these names.</summary>
internal enum SourceKind
{
    Unknown,
    Backup,
    Region,
}

/// <summary>A place outside the cluster that may have newer data.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">The path or address of a backup, or the name of a region.</param>
/// <param name="Locator">The id of the cluster that has written the backup, or a node of each machine of the region.</param>
internal sealed record DataSource(SourceKind Kind, string Name, string Locator)
{
    private const int AnswerMs = 3000;

    public string Title => $"the {Codes.Of(Kind)} {Name}";

    public bool IsBucket => Kind == SourceKind.Backup && S3Store.IsAddress(Name);

    public static DataSource Of(KnownRegion region) => new(SourceKind.Region, region.Name, string.Join(' ', region.FirstNodes().ToList()));

    public static DataSource Parse(string text)
    {
        var fields = new EntryFields(text);
        return new(fields.Choice<SourceKind>("kind"), fields["name"] ?? "", fields["locator"] ?? "");
    }

    public string Encode() => EntryFields.Encode(("kind", Kind), ("name", Name), ("locator", Locator));

    /// <summary>Opens a backup for an action.</summary>
    /// <exception cref="MachineException">It cannot be read.</exception>
    public T ReadBackup<T>(Func<BucketOptions> access, CommandText commands, Func<NewerBackup, T> read)
    {
        BucketOptions bucket = IsBucket ? access() with { Chain = Locator } : new();
        T result = default!;
        ClusterError? error = NewerBackup.Use(Name, bucket, commands, backup => result = read(backup));
        return error is null ? result : throw new MachineException(error.Line);
    }

    /// <summary>A node of a region that reaches all its shards, and their role.</summary>
    /// <exception cref="MachineException">There is none.</exception>
    public (Endpoint Node, StandbyStatus Status) AskRegion(MachineDirectory machine)
    {
        string[] question = ["CLUSTER", "STANDBY", "STATUS"];
        foreach ((Endpoint node, Reply[] replies) in QuickCalls.Ask(machine, Peers.Endpoints(Locator.Split(' ')), AnswerMs, question))
            if (StandbyStatus.Of(name => replies[0].Find(name)?.Text) is { } status) return (node, status);
        throw new MachineException($"Not all shards of {Name} answer.");
    }
}
