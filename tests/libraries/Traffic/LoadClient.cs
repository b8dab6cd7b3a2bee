// A client of a cluster, as a state machine without I/O. One batch is under way at a time, to one server:
//
//   pause ─▶ draw jobs ─▶ send those for one server, and perhaps WAIT ─▶ replies ─▶ send the other jobs, and the redirected ones
//                                                                      └▶ timeout or broken connection: the outcomes are unknown
//
// It learns the owners of slots from MOVED alone, and forgets one when it fails. A write is never sent again under the same id.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Histories;

namespace Hexad.Traffic;

/// <summary>The connections of one client, at most one to each address. Neither method may call the client.</summary>
public interface ITransport
{
    /// <summary>Sends bytes, and connects first if there is no connection.</summary>
    void Send(string address, byte[] bytes);

    /// <summary>Closes the connection, if there is one. Nothing more is reported of it.</summary>
    void Close(string address);
}

/// <summary>One client of a workload. Its owner calls <see cref="Wake"/> at <see cref="WakeAtUs"/>, which every call may change.</summary>
/// <param name="workload">The keys that it shares with other clients.</param>
/// <param name="transport">Its connections.</param>
/// <param name="seeds">The addresses, as "host:port", that it asks about a slot whose owner it does not know.</param>
/// <param name="seed">Determines its choices.</param>
public sealed class LoadClient(Workload workload, ITransport transport, IReadOnlyList<string> seeds, ulong seed) : IClient
{
    private const int MaxRedirects = 5, MaxPipeline = 12, AuditPipeline = 32;
    private const long BackOffUs = 50_000;
    private readonly int _number = workload.NextClient();
    private readonly Draw _draw = new(workload, seed);
    private readonly Dictionary<int, string> _owners = [];
    private readonly List<Job> _jobs = [];
    private readonly List<Exchange> _batch = [];
    private readonly ReplyBuffer _replies = new();
    private string _server = "";
    private int _answered;
    private bool _awaitsReplicas, _wasRefused;
    private Exchange? _watch;
    private Reply? _lastError;

    public long WakeAtUs { get; private set; }

    public ClientRole Role { get; init; }

    private History History => workload.History;

    private bool IsWaiting => _answered < _batch.Count || _awaitsReplicas;

    /// <summary>Begins the next batch, or gives up on the present one. It does nothing before <see cref="WakeAtUs"/>.</summary>
    public void Wake(long nowUs)
    {
        if (nowUs < WakeAtUs) return;
        if (IsWaiting)
        {
            workload.Count(LoadEvent.TimedOut);
            GiveUp(nowUs, wasSent: true);
        }
        else if (_watch is { } watch)
        {
            _watch = null;
            Send([watch.Job], (_, _) => watch.Call.Then!(), nowUs);
        }
        else
        {
            if (_jobs.Count == 0) DrawJobs();
            if (_jobs.Count == 0) WakeAtUs = nowUs + 1 + _draw.Below(workload.Options.PauseUs);
            else Send(TakeJobs(), MakeCall, nowUs);
        }
    }

    /// <summary>Handles bytes from a server. <paramref name="mark"/> is attached to the operations that they complete.</summary>
    public void Received(string address, ReadOnlySpan<byte> bytes, long nowUs, object? mark = null)
    {
        if (bytes.IsEmpty) return;
        try
        {
            if (address != _server) throw new BadReplyException($"{address} replied without a request");
            _replies.Add(bytes);
            while (IsWaiting && _replies.Take() is { } reply) Handle(reply, nowUs, mark);
            if (!IsWaiting && !_replies.IsEmpty) throw new BadReplyException($"{address} sent more replies than it had requests");
        }
        catch (BadReplyException bad)
        {
            History.ReportBadReply(_batch[Math.Min(_answered, _batch.Count - 1)].Operation, bad.Message);

            // An audit does not ask again for a key that is damaged.
            if (_answered < _batch.Count) workload.End(_batch[_answered].Job, isDone: true);
            if (address != _server) transport.Close(address);
            GiveUp(nowUs, wasSent: true);
        }
    }

    /// <summary>Handles the end of a connection. If it never <paramref name="wasOpen"/>, the server has got nothing.</summary>
    public void Disconnected(string address, long nowUs, bool wasOpen)
    {
        if (address != _server || (!IsWaiting && _watch is null)) return;
        workload.Count(LoadEvent.Disconnected);
        GiveUp(nowUs, wasOpen);
    }

    public override string ToString() =>
        $"client {_number}: {(_answered < _batch.Count ? _batch[_answered].Operation : _awaitsReplicas ? $"WAIT on {_server}" : "idle")}" +
        $", last error: {_lastError?.ToString() ?? "none"}";

    private void DrawJobs()
    {
        long count = workload.IsAuditing ? AuditPipeline
            : _draw.Uses(LoadFeatures.Pipelines, odds: 5) ? 2 + _draw.Below(MaxPipeline - 1) : 1;
        while (_jobs.Count < count && workload.NextJob(_draw, Role) is { } job) _jobs.Add(job);
    }

    /// <summary>Chooses the server of the first job, and takes all jobs that go there.</summary>
    private List<Job> TakeJobs()
    {
        string anyServer = seeds[(int)_draw.Below(seeds.Count)];

        // A client library sends a script without keys to any node.
        if (workload.UncheckedSteps > 0 && !_jobs[0].IsWrite) _owners.Clear();
        string ServerOf(Job job) => job.AskAt ?? _owners.GetValueOrDefault(job.Subject.Slot, anyServer);
        _server = ServerOf(_jobs[0]);
        List<Job> taken = _jobs.FindAll(job => ServerOf(job) == _server);
        _jobs.RemoveAll(job => ServerOf(job) == _server);
        return taken;
    }

    private Call MakeCall(Job job, bool isAlone) =>
        job.IsWrite ? job.Subject.Write(_draw, isAlone && job.AskAt is null)
        : job.Audit == 0 ? job.Subject.Look(_draw)
        : job.Subject.Read(_draw).Direct();

    private void Send(List<Job> jobs, Func<Job, bool, Call> makeCall, long nowUs)
    {
        _batch.Clear();
        _answered = 0;
        foreach (Job job in jobs)
        {
            var exchange = new Exchange(job, makeCall(job, jobs.Count == 1), _number, _server, optsOut: Role == ClientRole.Cache);
            History.Invoke(exchange.Operation, nowUs);
            workload.Use(job);
            _batch.Add(exchange);
        }

        List<string[]> requests = [.. _batch.SelectMany(static exchange => exchange.Requests)];
        _awaitsReplicas = _batch.Exists(static exchange => exchange.Operation.IsWrite)
            && (workload.Options.AlwaysWaits || _draw.Uses(LoadFeatures.Wait, odds: 7));
        if (_awaitsReplicas) requests.Add(["WAIT", $"{workload.Options.WaitReplicas}", $"{_draw.BlockMs()}"]);
        if (jobs is [{ Audit: 0 }, _, ..]) workload.Count(LoadEvent.Pipeline);
        WakeAtUs = nowUs + workload.Options.TimeoutUs;
        transport.Send(_server, Encode(requests));
    }

    internal static byte[] Encode(List<string[]> requests)
    {
        var text = new StringBuilder();
        foreach (string[] request in requests)
        {
            text.Append('*').Append(request.Length).Append("\r\n");
            foreach (string argument in request) text.Append('$').Append(argument.Length).Append("\r\n").Append(argument).Append("\r\n");
        }

        return Encoding.Latin1.GetBytes(text.ToString());
    }

    private void Handle(Reply reply, long nowUs, object? mark)
    {
        if (_answered == _batch.Count)
        {
            Confirm(reply);
        }
        else
        {
            Exchange exchange = _batch[_answered];
            exchange.Add(reply);
            if (exchange.IsComplete) Complete(exchange, nowUs, mark);
        }

        if (IsWaiting) WakeAtUs = nowUs + workload.Options.TimeoutUs;
        else Pause(nowUs);
    }

    private void Complete(Exchange exchange, long nowUs, object? mark)
    {
        Outcome outcome = exchange.Interpret();
        Job? redirected = exchange.Error is { } error ? Redirect(exchange.Job, error) : null;
        _answered++;
        if (outcome == Outcome.Acknowledged) History.Acknowledge(exchange.Operation, nowUs, mark);
        else if (outcome == Outcome.Refused) History.Refuse(exchange.Operation, nowUs);
        else History.Abandon(exchange.Operation, nowUs);

        if (redirected is not null) _jobs.Add(redirected);
        else workload.End(exchange.Job, isDone: outcome == Outcome.Acknowledged);
        if (exchange.Error is null) CountServed(exchange, outcome == Outcome.Acknowledged);

        // A watch that no transaction follows would abort a later one.
        if (exchange.IsWatching && outcome == Outcome.Acknowledged) _watch = exchange;
        else if (exchange.IsWatching) transport.Close(_server);
    }

    /// <summary>Learns from an error, and returns the job that follows the redirect if it is one.</summary>
    private Job? Redirect(Job job, Reply error)
    {
        _lastError = error;
        workload.Count(error.Code switch
        {
            "MOVED" => LoadEvent.Moved,
            "ASK" => LoadEvent.Asked,
            "CLUSTERDOWN" => LoadEvent.ClusterDown,
            "UNCOMMITTED" => LoadEvent.Uncommitted,
            _ => LoadEvent.Refused,
        });
        if (error.Code is not ("MOVED" or "ASK") || job.Redirects == MaxRedirects)
        {
            _owners.Remove(job.Subject.Slot);
            _wasRefused = true;
            return null;
        }

        if (error.Text.Split(' ') is not [_, string slot, string address] || slot != $"{job.Subject.Slot}" || !address.Contains(':'))
            throw error.Unexpected($"a redirect for slot {job.Subject.Slot}");

        // An empty host means the host of the server that replied.
        if (address.LastIndexOf(':') == 0) address = _server[.._server.LastIndexOf(':')] + address;
        if (error.Code == "MOVED") _owners[job.Subject.Slot] = address;
        return job with { Redirects = job.Redirects + 1, AskAt = error.Code == "ASK" ? address : null };
    }

    private void CountServed(Exchange exchange, bool isAcknowledged)
    {
        if (!exchange.Operation.IsWrite) return;
        LoadEvent? kind = exchange.Call.Envelope switch
        {
            Envelope.Transaction => exchange.Call.Script is null ? LoadEvent.Transaction : LoadEvent.ScriptInTransaction,
            Envelope.Script when exchange.Call.Script!.HidesKeys => LoadEvent.ScriptWithoutKeys,
            Envelope.Script => exchange.Call.Script!.Steps > workload.Options.ScriptSteps / 2 ? LoadEvent.LongScript : LoadEvent.Script,
            Envelope.WatchedTransaction => isAcknowledged ? LoadEvent.WatchCommitted : LoadEvent.WatchAborted,
            Envelope.Blocking => isAcknowledged ? LoadEvent.BlockingServed : LoadEvent.BlockingTimedOut,
            _ => null,
        };
        if (kind is not null) workload.Count(kind.Value);
    }

    private void Confirm(Reply reply)
    {
        bool isRefused = Exchange.IsUncommitted(reply)
            || (reply.IsError && (Exchange.IsRefusal(reply) || reply.Text.Contains("with replica", StringComparison.Ordinal)));
        int replicaCount = isRefused ? 0 : (int)reply.Number;
        _awaitsReplicas = false;
        Operation[] writes = [.. _batch.Select(static exchange => exchange.Operation)
            .Where(static operation => operation is { IsWrite: true, Outcome: Outcome.Acknowledged })];
        if (writes.Length == 0) return;
        workload.Count(replicaCount >= workload.Options.WaitReplicas ? LoadEvent.WaitConfirmed : LoadEvent.WaitFellShort);
        if (replicaCount > 0) Array.ForEach(writes, write => History.Confirm(write, replicaCount));
    }

    private void GiveUp(long nowUs, bool wasSent)
    {
        transport.Close(_server);
        foreach (Exchange exchange in _batch.Skip(_answered))
        {
            if (wasSent) History.Abandon(exchange.Operation, nowUs);
            else History.Refuse(exchange.Operation, nowUs);
            workload.End(exchange.Job, isDone: false);
        }

        foreach (int slot in _owners.Where(owner => owner.Value == _server).Select(static owner => owner.Key).ToArray())
            _owners.Remove(slot);
        _replies.Clear();
        (_answered, _awaitsReplicas, _watch, _wasRefused) = (_batch.Count, false, null, true);
        Pause(nowUs);
    }

    private void Pause(long nowUs)
    {
        bool isBusy = _watch is null && (_jobs.Count > 0 || workload.IsAuditing);
        long pauseUs = _wasRefused ? BackOffUs + _draw.Below(BackOffUs) : isBusy ? 0 : _draw.Below(workload.Options.PauseUs);
        _wasRefused = false;

        // The next invocation is strictly later than this reply, so that the history orders the two.
        WakeAtUs = nowUs + 1 + pauseUs;
    }
}
