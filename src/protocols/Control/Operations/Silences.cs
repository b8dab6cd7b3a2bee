using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>For how long a node has seen the same heartbeat of a worker, by its monotonic clock.</summary>
/// <param name="Id">That of an operation, or <see cref="Silences.ImportId"/>.</param>
/// <param name="Heartbeat">The last heartbeat, which is a time of the worker's clock.</param>
/// <param name="DurationMs">The time since it has arrived.</param>
public sealed record Silence(string Id, long Heartbeat, long DurationMs);

/// <summary>The silences in the INFO of some nodes. With them, nobody has to compare a worker's clock with their own.</summary>
public sealed class Silences(params IEnumerable<InfoFields> nodes)
{
    public const string Field = "facts_operations_silence", ImportId = "import";

    private readonly ILookup<string, Silence> _byId = nodes.SelectMany(In).ToLookup(static it => it.Id);

    public static string Encode(IEnumerable<Silence> silences) =>
        string.Join(',', silences.Select(static it => $"{Uri.EscapeDataString(it.Id)}/{it.Heartbeat}/{it.DurationMs}"));

    /// <summary>Null if no node knows. A node that has another heartbeat shows that this one is recent.</summary>
    public long? DurationMsOf(string id, long heartbeat) => _byId[id].Max(it => (long?)(it.Heartbeat == heartbeat ? it.DurationMs : 0));

    public Operation AddTo(Operation operation) =>
        operation with { MeasuredSilenceMs = DurationMsOf(operation.Id, operation.RenewedUnixMs) };

    private static IEnumerable<Silence> In(InfoFields node)
    {
        foreach (string item in node[Field]?.Split(',') ?? [])
        {
            if (item.Split('/') is [var id, var heartbeat, var ms])
                yield return new Silence(Uri.UnescapeDataString(id), InfoFields.NumberIn(heartbeat) ?? 0, InfoFields.NumberIn(ms) ?? 0);
        }
    }
}
