using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Search;
using Hexad.Serving;

namespace Hexad.Searching;

/// <summary>What the coordinator asks of each shard. <paramref name="Fingerprint"/> is that of the definition which it has used.</summary>
internal sealed record ShardRequest(
    SearchCall Call, long Fingerprint, SearchSettings Settings, TimeLimit Limit, bool CountsTerms, TextStatistics? Statistics);

/// <summary>What the shards have answered. Without an error or a warning, each slot is in exactly one part.</summary>
internal sealed class ShardResults
{
    public string? Error { get; set; }

    public bool DefinitionsDiffer { get; set; }

    public List<byte[]> Parts { get; } = [];

    public List<string> Warnings { get; } = [];
}

/// <summary>
/// Both ends of a query between nodes. An answer passes the commit point of its shard; an empty one says "other definition".
/// If every shard has been flushed since the index was defined, the next comparison of the catalogs drops it.
/// </summary>
internal sealed class ShardQueries
{
    private const string Topic = "ft.query";

    // For a shard to finish and commit after the time of the query is over.
    private const int GraceMs = 5000;

    private readonly SearchModule _module;
    private readonly CallsModule _calls;
    private readonly Dictionary<Session, (PendingRpc Rpc, Action<ShardResults> Done)> _open = [];

    public ShardQueries(SearchModule module, CallsModule calls)
    {
        (_module, _calls) = (module, calls);
        calls.Handle(Topic, Serve);
        module.Serving.Sessions.Ended += session =>
        {
            if (!_open.Remove(session, out var open)) return;
            open.Rpc.Cancel();
            open.Done(new ShardResults { Error = SearchErrors.Abandoned });
        };
    }

    public KeyMoveWait NewMoveWait() => _calls.NewMoveWait();

    /// <summary>With <paramref name="mayLackSlots"/>, shards that do not answer cause a warning instead of an error.</summary>
    public void Ask(Session? client, ShardRequest request, bool mayLackSlots, Action<ShardResults> done)
    {
        int leftMs = request.Limit.LeftMs;
        TaggedWriter body = NodeSettings.Write(request.Call.Write().Number(request.Fingerprint), request.Settings);
        body.Number(leftMs).Flag(request.Limit.AllowsPart).Flag(request.CountsTerms).Bytes(request.Statistics?.ToBytes());
        var question = new RpcRequest(Topic, body.ToArray())
        {
            Client = client,
            IsRepeatable = true,
            GivesUpEarly = true,
            TimeoutMs = leftMs == 0 ? int.MaxValue : leftMs + GraceMs,
        };
        PendingRpc open = mayLackSlots ? _calls.RequestFromLiving(question, Answered) : _calls.RequestFromAllSlots(question, Answered);
        if (client is not null) _open[client] = (open, done);

        void Answered(RpcResponses answers)
        {
            if (client is not null) _open.Remove(client);
            done(Read(answers, mayLackSlots));
        }
    }

    private ShardResults Read(RpcResponses answers, bool mayLackSlots)
    {
        bool isEnough = mayLackSlots && answers.Fault != CallFault.Error && answers.Parts.Count > 0;
        var results = new ShardResults { Error = isEnough || answers.Error is null ? null : answers.Error + HintAtMove(answers) };
        int missing = SlotIndex.Count, flushed = 0;
        foreach (RpcResponse answer in answers.Parts)
        {
            var reader = new TaggedReader(answer.Body);
            results.Warnings.AddRange(reader.List(reader.Text));
            results.Parts.Add(reader.Bytes());
            if (reader.Flag()) flushed += answer.Slots!.Count;
            missing -= answer.Slots!.Count;
            if (answer.Body.Length == 0) results.DefinitionsDiffer = true;
            else if (!reader.IsDone) results.Error ??= SearchErrors.BadMessage;
        }

        Invariant.That(missing == 0 || (missing > 0 && (mayLackSlots || results.Error is not null)));
        if (flushed == SlotIndex.Count) results.DefinitionsDiffer = true;
        if (missing > 0) results.Warnings.Add(SearchErrors.MissingSlots(missing));
        return results;
    }

    // The owner of such a slot refuses it, and answers for its others.
    private string HintAtMove(RpcResponses answers)
    {
        for (int slot = 0; slot < SlotIndex.Count && answers.Fault != CallFault.Error; slot++)
        {
            if (answers.Parts.Any(part => part.Slots!.Has(slot))) continue;
            return answers.Parts.Any(part => part.Node == _calls.OwnerOf(slot)) ? SearchErrors.SlotMoves(slot) : "";
        }

        return "";
    }

    private ShardRequest? Read(TaggedReader reader)
    {
        if (SearchCall.Read(reader, _module.Node) is not { } call) return null;
        var request = new ShardRequest(
            call, reader.Number(), _module.Settings.Read(reader), new TimeLimit(_module.Node, reader.UpTo(), reader.Flag()),
            reader.Flag(), null);
        byte[] statistics = reader.Bytes();
        if (statistics.Length > 0) request = request with { Statistics = TextStatistics.FromBytes(statistics) };
        return reader.IsDone && (statistics.Length == 0 || request.Statistics is not null) ? request : null;
    }

    private void Serve(IncomingRpc incoming)
    {
        Catalog catalog = _module.Definitions.Current;
        ShardRequest? request = incoming.Slots is null ? null : Read(new TaggedReader(incoming.Body));
        CatalogEntry? index = request is null ? null : catalog.Resolve(request.Call.Name);
        if (request is not null && index?.Fingerprint != request.Fingerprint) incoming.RespondAtOnce([]);
        else if (request is null || QueryKinds.Create(request.Call.Row.Name) is not { } query) incoming.Fail(SearchErrors.BadMessage);
        else Serve(incoming, request, index!, query);
    }

    private void Serve(IncomingRpc incoming, ShardRequest request, CatalogEntry index, IndexQuery query)
    {
        var rights = new ReadableKeys(incoming.User, request.Call);
        string? error = query.Parse(new(_module, _module.Definitions.Current, index.Definition!, [.. request.Call.Arguments.Skip(2)])
        {
            Settings = request.Settings,
            User = incoming.User,
            Resp3 = incoming.Resp3,
        });
        if (error is null && request.CountsTerms && query.Scored is null) error = SearchErrors.BadMessage;
        var job = new ShardJob(_module, _module.Indexes[index.Name], query, rights, request.Limit)
        {
            Slots = incoming.Slots,
            CountsTerms = request.CountsTerms,
            Statistics = request.Statistics,
        };
        _module.Jobs.Run((ref budget) =>
        {
            if (error is null && !incoming.IsCancelled && job.Step(ref budget) is not JobState.Done and var state) return state;
            var answer = new TaggedWriter();
            if ((error ?? job.Error) is { } failure) incoming.Fail(failure);
            else if (!incoming.IsCancelled)
                incoming.Respond(answer.List(job.Warnings, warning => answer.Text(warning)).Bytes(job.Run!.ToBytes())
                    .Flag(_module.Cluster!.WasFlushed(index)).ToArray());
            job.Dispose();
            query.Dispose();
            return JobState.Done;
        });
    }
}
