using System;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>Finds the proofs by which an upload deletes objects. A failure stops no upload: it is kept, and tried again.</summary>
internal sealed partial class Pruning(Envelope objects, Action<string> warn)
{
    /// <summary>
    /// Without conditional writes, a cloned writer may replace the index a moment after us, with one that names pieces which we have
    /// merged. So they stay until our index has outlasted the timeout of that request many times.
    /// </summary>
    private const int ClonePatienceMs = 600_000;

    private const int RetryMs = 60_000;

    private readonly Dictionary<string, (Proof Proof, long SinceMs)> _unused = [];
    private long _retryAtMs;
    private volatile string? _failureOfPieces, _failureOfCopies;

    /// <summary>Why the last attempt has left old objects in the bucket; null if it has not. Any thread may ask.</summary>
    public string? Failure => _failureOfPieces ?? _failureOfCopies;

    /// <summary>Plans to delete an object of the own copy which the new index does not name. False if it has to stay.</summary>
    public bool TryRelease(string name, BucketIndex index)
    {
        Match piece = PieceName().Match(name);
        if (!piece.Success) return false;
        // The pieces behind a lost one may be the only copy of their bytes.
        DeletionReason reason = !index.Files.TryGetValue(piece.Groups["file"].Value, out Piece[]? named) ? DeletionReason.PastAge
            : named is [.., var last] && NumberIn(piece, "offset") + NumberIn(piece, "length") <= last.End ? DeletionReason.StoredElsewhere
            : DeletionReason.Needed;
        var proof = new Proof(Ownership.Index, reason);
        if (proof.Allows) _unused.TryAdd(name, (proof, Ambient.NowMs));
        return proof.Allows;
    }

    /// <summary>Takes that back for a piece that is used again.</summary>
    public void Keep(string name) => _unused.Remove(name);

    /// <summary>Takes it back for all, since another writer has the copy now.</summary>
    public void KeepAll() => _unused.Clear();

    /// <summary>Follows the writing of an index, which has shown that the copy is still ours.</summary>
    public void DeleteReleased(bool areWritesAtomic)
    {
        if (_failureOfPieces is not null && Ambient.NowMs < _retryAtMs) return;
        _retryAtMs = Ambient.NowMs + RetryMs;
        long latestMs = Ambient.NowMs - (areWritesAtomic ? 0 : ClonePatienceMs);
        ILookup<Proof, string> due =
            _unused.Where(it => it.Value.SinceMs <= latestMs).ToLookup(static it => it.Value.Proof, static it => it.Key);
        _failureOfPieces = FailureOf(() =>
        {
            foreach (IGrouping<Proof, string> names in due)
            {
                Deletion.Delete(names.Key, objects.Store, [.. names]);
                foreach (string name in names) _unused.Remove(name);
            }
        });
    }

    /// <summary>Deletes the other copies that have ended before a horizon, as <see cref="Upload.DeleteOthers"/> says.</summary>
    public void DeleteCopies(string ownId, BackupSummary own, long horizon, Func<string, bool> isVerified)
    {
        Dictionary<string, BackupSummary?> all = [];
        string? failure = FailureOf(() => all = ReadSummaries());
        foreach ((string id, BackupSummary? summary) in all.Where(it => it.Key != ownId))
        {
            if (summary is null || (summary.UntilMs < horizon && HasSuccessor(summary)))
                failure = FailureOf(() => DeleteCopy(id, hasIndex: summary is not null, horizon)) ?? failure;
        }

        _failureOfCopies = failure;

        // The first changes of a link continue the snapshot of its predecessor.
        bool HasSuccessor(BackupSummary old) => (own.Link is null || own.Link.Chain == old.Link?.Chain)
            && all.OrderByDescending(static it => it.Value?.UntilMs).Any(it => it.Value is { } later && later.Cluster == old.Cluster
                && later.UntilMs > old.UntilMs && (old.Link is null || later.FromMs <= horizon) && isVerified(it.Key));
    }

    private static long NumberIn(Match piece, string group) => long.Parse(piece.Groups[group].ValueSpan, CultureInfo.InvariantCulture);

    [GeneratedRegex("^[0-9a-f]{16}/(?<file>.+)/(?<offset>[0-9]{14})-(?<length>[0-9]{1,8})-[0-9a-f]+$")]
    private static partial Regex PieceName();

    // Null for a folder without an index. One whose index does not open is left out.
    private Dictionary<string, BackupSummary?> ReadSummaries()
    {
        Dictionary<string, BackupSummary?> all = [];
        foreach (string id in BucketCopy.IdsIn(objects.Store))
        {
            try
            {
                all[id] = BucketIndex.Read(objects, id)?.Index.Summary;
            }
            catch (InvalidDataException e)
            {
                warn($"Old objects stay in the bucket. {e.Message}");
            }
        }

        return all;
    }

    private void DeleteCopy(string id, bool hasIndex, long horizon)
    {
        IReadOnlyList<ListedObject> listed = objects.Store.List(id);
        if (listed.Any(it => it.ModifiedMs >= horizon)) return;
        string[] pieces = [.. listed.Select(static it => it.Name).Where(static name => PieceName().IsMatch(name))];
        var proof = new Proof(hasIndex ? Ownership.Index : OwnershipOf(pieces), DeletionReason.PastAge);
        if (!proof.Allows) return;
        // Without its index, a half-deleted backup is offered to no restore.
        if (hasIndex) Deletion.Delete(proof, objects.Store, [BucketIndex.NameIn(id)]);
        Deletion.Delete(proof, objects.Store, pieces);
    }

    // An upload that has never finished, or a deletion, leaves pieces without an index. An envelope opens only under its own name.
    private Ownership OwnershipOf(string[] pieces)
    {
        string? smallest = pieces.MinBy(static name => NumberIn(PieceName().Match(name), "length"));
        try
        {
            return smallest is not null && objects.Read(smallest) is not null ? Ownership.Marker : Ownership.Unproven;
        }
        catch (InvalidDataException)
        {
            return Ownership.Unproven;
        }
    }

    private string? FailureOf(Action deletion)
    {
        try
        {
            deletion();
            return null;
        }
        catch (IOException e)
        {
            if (Failure is null) warn($"Old objects stay in the bucket. {e.Message}");
            return e.Message;
        }
    }
}
