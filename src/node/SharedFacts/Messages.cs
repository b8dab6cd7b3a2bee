using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.SharedFacts;

/// <summary>From where a node has the facts that it reports, with the most reliable last.</summary>
internal enum FactsOrigin
{
    /// <summary>Its shard has no slots, or it is not in sync.</summary>
    Memory,
    OwnShard,
    FirstShard,
}

/// <summary>The request and the response of an exchange between two nodes.</summary>
/// <param name="Version">That of the sender's copy.</param>
/// <param name="Saved">That of its file.</param>
/// <param name="Facts">What it knows about the cluster.</param>
/// <param name="Origin">From where it knows that.</param>
internal sealed record Report(DocumentVersion Version, DocumentVersion Saved, ShardFacts Facts, FactsOrigin Origin)
{
    public const string Topic = "facts.exchange", Malformed = "ERR A node has sent a malformed message about the cluster's facts";

    /// <summary>In a response, the copy if the request has named a lower version.</summary>
    public SharedDocument? Document { get; init; }

    /// <summary>In a request, what readers have reported to the sender. In a response of the primary of slot 0, all readers.</summary>
    public IReadOnlyList<Registration>? Readers { get; init; }

    /// <summary>In a response, the opposite of <see cref="ReturnGate.Vouches"/>.</summary>
    public bool MayBeSuperseded { get; init; }

    /// <summary>Whether the sender has a document, and has not lost a later one with its file.</summary>
    public bool IsComplete => Saved != default;

    /// <summary>Null if the bytes are malformed. Later releases may add fields.</summary>
    public static Report? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var report = new Report(DocumentVersion.Read(ref fields), DocumentVersion.Read(ref fields), ShardFacts.Read(ref fields),
            (FactsOrigin)fields.UpTo((int)FactsOrigin.FirstShard));
        byte[]? encoded = fields.OptionalBytes();
        SharedDocument? document = encoded is null ? null : SharedDocument.Decode(encoded);
        Registration?[]? readers = fields.Flag() ? new Registration?[fields.UpTo(Registry.MaxCount)] : null;
        for (int i = 0; i < readers?.Length; i++) readers[i] = Registration.Decode(fields.Text());
        report = report with { MayBeSuperseded = fields.HasMore && fields.Flag() };
        return fields.HasFailed || (encoded is not null && document is null) || readers?.Contains(null) == true ? null
            : report with { Document = document, Readers = readers?.OfType<Registration>().ToArray() };
    }

    public byte[] Encode()
    {
        FieldWriter fields = Facts.Write(Saved.Write(Version.Write(new FieldWriter()))).Number((int)Origin)
            .OptionalBytes(Document?.Encode()).Flag(Readers is not null);
        if (Readers is not null) fields.Number(Readers.Count);
        foreach (Registration reader in Readers ?? []) fields.Text(reader.Encode());
        return fields.Flag(MayBeSuperseded).ToArray();
    }
}

/// <summary>Requests that go to nodes and not to slots, so that they are answered while the cluster is down.</summary>
internal static class NodeRequests
{
    /// <summary>A node that takes longer does not count as one that answers.</summary>
    public const int PatienceMs = 2_000;

    public static IEnumerable<ClusterNode> Members(this CallsModule calls) => calls.Nodes.Where(static node => !node.InHandshake);

    /// <summary>The members that seem to run, and know these requests.</summary>
    public static IEnumerable<ClusterNode> Living(this CallsModule calls) =>
        calls.Members().Where(static node => node is { IsMissing: false, IsHexad: true });

    /// <summary>Asks nodes at the same time. The responses are in the order of their arrival.</summary>
    public static void AskEach(this CallsModule calls, IEnumerable<ClusterNode> nodes, RpcRequest request, Action<List<RpcResponse>> done)
    {
        (ClusterNode[] asked, List<RpcResponse> responses) = ([.. nodes], []);
        if (asked.Length == 0) calls.Soon(() => done(responses));
        foreach (ClusterNode node in asked)
        {
            calls.RequestFromNode(node, request with { IsRepeatable = true, TimeoutMs = PatienceMs }, response =>
            {
                responses.Add(response);
                if (responses.Count == asked.Length) done(responses);
            });
        }
    }
}
