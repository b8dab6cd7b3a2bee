using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.SharedFacts;

/// <summary>The highest committed document that this node has seen, the facts that it has heard last, and the file of both.</summary>
internal sealed class NodeCopy
{
    private const string StoreTopic = "facts.store";
    private const int RetryMs = 1_000;

    private readonly NodeState _node;
    private readonly ClusterModule _cluster;
    private readonly CallsModule _calls;
    private readonly List<(IncomingRpc Rpc, DocumentVersion Version)> _awaitingFile = [];
    private (SharedDocument Document, ShardFacts Facts, string FiledGrants) _saved = (SharedDocument.Empty, ShardFacts.None, "");
    private FileWork? _read;
    private bool _isWriting;
    private MonotonicMs? _retryAt;

    public NodeCopy(NodeState node, ClusterModule cluster, CallsModule calls)
    {
        (_node, _cluster, _calls) = (node, cluster, calls);
        calls.Handle(StoreTopic, Store);
    }

    /// <summary>Raised with the former document.</summary>
    public event Action<SharedDocument>? Changed;

    public SharedDocument Document { get; private set; } = SharedDocument.Empty;

    public ShardFacts Facts { get; private set; } = ShardFacts.None;

    /// <summary>The encoded <see cref="SharedFacts.FiledGrants"/>, which belong to this node alone.</summary>
    public string FiledGrants { get; private set; } = "";

    public bool IsEmpty => ReferenceEquals(Document, SharedDocument.Empty) && ReferenceEquals(Facts, ShardFacts.None);

    /// <summary>Whether a file with shared settings was missing or unreadable at the start, and the node has yet to replace it.</summary>
    public bool IsDamaged { get; set; }

    private string Path => _cluster.ConfigPath + FactsFile.Suffix;

    public void Load(Action then) => _node.Host.Submit(new FileWork
    {
        Worker = Worker.State,
        Verb = FileVerb.Read,
        Path = Path,
        WhenDone = work =>
        {
            _read = (FileWork)work;
            then();
        },
    });

    /// <summary>Takes a committed document, if it is newer.</summary>
    public void Take(SharedDocument? document)
    {
        if (document?.Version.IsAbove(Document.Version) == true && !_calls.IsAlone) Replace(document);
    }

    public void Remember(ShardFacts facts)
    {
        if (facts == Facts) return;
        Facts = facts;
        Save();
    }

    public void Remember(FiledGrants grants)
    {
        FiledGrants = grants.Encode();
        Save();
    }

    /// <summary>The node has left its cluster, and must bring nothing of it to another.</summary>
    public void Clear()
    {
        (Facts, FiledGrants) = (ShardFacts.None, "");
        Replace(SharedDocument.Empty);
    }

    public Report Describe(FactsOrigin origin = FactsOrigin.Memory) => new(Document.Version, _saved.Document.Version, Facts, origin);

    /// <summary>Takes the document of another node if that is newer. <paramref name="done"/> gets its report, or null.</summary>
    public void CompareWith(ClusterNode peer, Action<Report?> done, IReadOnlyList<Registration>? readers = null)
    {
        byte[] body = (Describe() with { Readers = readers }).Encode();
        _calls.RequestFromNode(peer, new RpcRequest(Report.Topic, body) { TimeoutMs = NodeRequests.PatienceMs }, response =>
        {
            Report? report = response.Error is null ? Report.Decode(response.Body) : null;
            Take(report?.Document);
            done(report);
        });
    }

    /// <summary>Sends a committed document to nodes. Each responds when its file has that version or a later one.</summary>
    public void Spread(SharedDocument document, IEnumerable<ClusterNode> nodes, Action<List<RpcResponse>> done) =>
        _calls.AskEach(nodes, new RpcRequest(StoreTopic, document.Encode()), done);

    /// <summary>Writes the file if it is outdated. A damaged one stays for now, so that the next start finds it too.</summary>
    public void Save()
    {
        (SharedDocument, ShardFacts, string) next = (Document, Facts, FiledGrants);
        if (_isWriting || IsDamaged || next == _saved || _node.Now.Monotonic < _retryAt) return;
        _isWriting = true;
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.State,
            Verb = FileVerb.Replace,
            Path = Path,
            Bytes = new FactsFile($"{_calls.Myself.Id}", Facts, Document, FiledGrants).Encode(),
            WhenDone = work => Written((FileWork)work, next),
        });
    }

    /// <summary>Takes what <see cref="Load"/> has read, unless that belongs to a former node in this directory.</summary>
    public void Open()
    {
        (FileWork read, _read) = (_read!, null);
        IsDamaged = _cluster.Machine.SharesSettings;
        if (read.Fault == FileFault.NotFound && !IsDamaged) return;
        if (FactsFile.Decode(read.Result) is not var (owner, facts, document, filedGrants))
            _cluster.Warn($"{Path} cannot be used ({(read.Error is [_, ..] error ? error : "damaged")}). Other nodes have its contents.");
        else if (owner == $"{_calls.Myself.Id}")
        {
            (Document, Facts, FiledGrants) = _saved = (document, facts, filedGrants);
            IsDamaged = false;
        }
    }

    private void Replace(SharedDocument document)
    {
        (SharedDocument former, Document) = (Document, document);
        Save();
        Changed?.Invoke(former);
    }

    private void Store(IncomingRpc rpc)
    {
        if (SharedDocument.Decode(rpc.Body) is not { } document)
        {
            rpc.Fail(Report.Malformed);
            return;
        }

        Take(document);
        _awaitingFile.Add((rpc, document.Version));
        Respond(error: null);
    }

    private void Written(FileWork write, (SharedDocument, ShardFacts, string) contents)
    {
        Invariant.That(_isWriting);
        _isWriting = false;
        string? error = write.Fault == FileFault.None ? null : $"{Path} cannot be written: {write.Error}";
        if (error is null) _saved = contents;
        else if (_retryAt is null) _cluster.Warn($"{error}. Trying again every second.");
        _retryAt = error is null ? null : _node.Now.Monotonic + RetryMs;
        Respond(error);
        Save();
    }

    private void Respond(string? error)
    {
        for (int i = _awaitingFile.Count - 1; i >= 0; i--)
        {
            (IncomingRpc rpc, DocumentVersion version) = _awaitingFile[i];
            if (!version.IsAbove(_saved.Document.Version)) rpc.RespondAtOnce([]);
            else if (error is not null) rpc.Fail(error);
            else if (!rpc.IsCancelled) continue;
            _awaitingFile.RemoveAt(i);
        }
    }
}
