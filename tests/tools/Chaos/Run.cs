using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;
using Hexad.Histories;
using Hexad.Traffic;

namespace Hexad.Chaos;

/// <summary>The run of one server. Each episode is a fault, the return to rest, a read of the keys in use, and a verdict.</summary>
internal sealed class Run
{
    private const int ClientCount = 6, SteadyWrites = 250;
    private readonly string _name;
    private readonly Settings _settings;
    private readonly Cluster _cluster;
    private readonly Faults _faults;
    private readonly History _history = new();
    private readonly Checker _checker;
    private readonly Dictionary<Excuse, FaultKind> _causes = [];
    private readonly List<Violation> _violations = [];
    private PortTransactions? _transactions;
    private SeriesLoad? _series;
    private ChangeLoad? _changes;
    private int _faultCount, _failoverCount, _handOverCount, _takeoverCount;

    public Run(string name, Settings settings, Network network)
    {
        (_name, _settings) = (name, settings);
        _cluster = new Cluster(network, Settings.CommandOf(name), settings);
        _faults = new Faults(_cluster, network, settings);

        // A server may work with a reading of its clock that is old.
        _checker = new Checker(_history, settings.Promise) { ClockErrorUs = (Faults.MarginUs / 2) + (1000L * settings.SkewMs) };
    }

    public Report Play()
    {
        (string version, bool isHexad, Workload workload) = Prepare();
        List<string> violations = [];
        if (_settings.HasTransactions) _transactions = new PortTransactions(_cluster, workload, _settings.Seed);
        if (_settings.HasChanges) _changes = new ChangeLoad(_cluster, workload, _settings.Seed);
        string[] addresses = [.. _cluster.Servers.Select(static server => server.Address)];
        Func<ITransport, IClient> Client(int number) =>
            transport => new LoadClient(workload, transport, addresses, ((ulong)_settings.Seed << 8) + (ulong)number);
        using (_series = _settings.HasSeries ? new SeriesLoad(_cluster, _settings.Seed) : null)
        using (var load = new SocketLoad(
            [.. Enumerable.Range(0, ClientCount).Select(Client), .. _transactions?.Clients ?? [], .. _changes?.Clients ?? []]))
        {
            try
            {
                var random = new Random(_settings.Seed);
                long endUs = SocketLoad.NowUs + (_settings.Minutes * 60_000_000L);
                for (bool isLast = false; !isLast;)
                {
                    isLast = _settings.Minutes > 0 ? SocketLoad.NowUs >= endUs : _faultCount + 1 == _settings.FaultCount;
                    Episode(_settings.Kinds[_faultCount % _settings.Kinds.Length], _cluster.Heads[random.Next(_settings.Shards)], workload,
                        load, isLast);
                }
            }
            catch (Exception stuck) when (stuck is StuckException or ConnectionException)
            {
                violations.Add($"The cluster did not recover: {stuck.Message}");
            }
        }

        Judgment judgment = Judge();
        violations.AddRange(_violations.Select(static violation => violation.ToString()));
        violations.AddRange([.. _transactions?.Violations ?? [], .. _series?.Violations ?? [], .. _changes?.Violations ?? []]);
        if (violations.Count > 0) KeepLogs();
        Dictionary<FaultKind, int> excused = Enum.GetValues<FaultKind>().ToDictionary(static kind => kind,
            kind => judgment.Losses.Where(loss => _causes.TryGetValue(loss.Excuse, out FaultKind cause) && cause == kind)
                .Sum(static loss => loss.Writes));
        return new Report(version, isHexad, _faultCount, _failoverCount, judgment.AcknowledgedWrites, judgment.Reads,
            judgment.UnknownOutcomes, judgment.LostWrites, judgment.Lost.Count(static write => write.ConfirmedReplicas > 0), excused,
            [.. violations])
        {
            Transactions = _transactions?.Counts,
            Changes = _changes?.Counts,
            Buckets = _series?.ComparedBuckets ?? 0,
            HandOvers = _handOverCount,
            Takeovers = _takeoverCount,
            Unconfirmed = judgment.Losses.Where(static loss => loss.Excuse.Fault == Fault.OptOut).Sum(static loss => loss.Writes),
            Doubled = _violations.Count(static violation => violation.Kind == Anomaly.Duplicate),
            Stale = _violations.Count(static violation => violation.Kind == Anomaly.StaleRead),
        };
    }

    private (string Version, bool IsHexad, Workload Workload) Prepare()
    {
        try
        {
            _cluster.Create();
            Server server = _cluster.Servers[0];
            (string product, string version) = ((string[])["Hexad", "Valkey", "Redis"])
                .Select(name => (name, server.Field($"{name.ToLowerInvariant()}_version", "INFO", "server")))
                .FirstOrDefault(static each => each.Item2 != "", (_name, ""));
            if (product == "Hexad") _cluster.AwaitVoters();
            if (product == "Hexad" && _settings.IsDurable) _cluster.MakeDurable();
            if (_settings.HasChanges) _cluster.SwitchLogOn();

            // The most that another server offers: its client takes a write for done only when WAIT has counted a replica.
            bool waitsInstead = _settings.IsDurable && !_cluster.IsDurable;
            if (waitsInstead)
                _checker.Add(new Excuse(Fault.OptOut, "WAIT returned 0", static each => each is { IsWrite: true, ConfirmedReplicas: 0 }));
            LoadFeatures Lacked(string command, LoadFeatures feature) =>
                server.Call("COMMAND", "INFO", command).Elements is [{ IsNull: false }] ? LoadFeatures.None : feature;
            return ($"{product} {version}", product == "Hexad", new Workload(_history, new LoadOptions
            {
                Features = LoadFeatures.All & ~Lacked("HPEXPIRE", LoadFeatures.FieldExpiry) & ~Lacked("VRANGE", LoadFeatures.VectorSets)
                    & ~Lacked("ARINSERT", LoadFeatures.Arrays),

                // The mean pause is half of this, and with pipelines a client does about two operations between pauses.
                PauseUs = 4_000_000L * ClientCount / _settings.Rate,
                TimeoutUs = 500_000,
                ScriptSteps = 100_000,
                WaitReplicas = waitsInstead ? 1 : _settings.Replicas,
                AlwaysWaits = waitsInstead || _settings.AlwaysWaits,
            }));
        }
        catch (Exception stuck) when (stuck is StuckException or ConnectionException)
        {
            KeepLogs();
            throw new SetupException($"{_name} does not form a cluster: {stuck.Message}");
        }
    }

    private void Episode(FaultKind kind, Server victim, Workload workload, SocketLoad load, bool isLast)
    {
        foreach (Server head in _cluster.Heads.Where(static head => !head.IsPrimary()))
        {
            long fromUs = SocketLoad.NowUs;
            _cluster.HandBack(head);
            _handOverCount++;
            long toUs = SocketLoad.NowUs;
            AddExcuse(kind, new Excuse(Fault.PlannedFailover, $"to {head.Address} at {fromUs / 1000} ms",
                operation => operation.CompletedUs >= fromUs && operation.InvokedUs <= toUs));
        }

        long restUs = SocketLoad.NowUs;
        _transactions?.MoveSlots();
        AwaitWrites(load);
        _transactions?.MoveSlots();
        Incident incident = _faults.Cause(kind, victim);
        _faultCount++;
        _cluster.AwaitRest();
        Server[] replaced = Array.FindAll(_cluster.Heads, static head => !head.IsPrimary());
        if (incident.IsOverruled) _takeoverCount++;
        else _failoverCount += replaced.Length;
        foreach (Excuse excuse in _faults.Excuses(incident, replaced, restUs)) AddExcuse(kind, excuse);

        using (load.Hold()) workload.BeginAudit(everything: isLast);
        _cluster.Await(() =>
        {
            using (load.Hold()) return workload.Unread is [string key, ..] ? $"{key} cannot be read" : null;
        });
        _transactions?.Audit(load);
        _series?.Audit();
        _changes?.Audit(load);
        Judgment judgment;
        using (load.Hold()) judgment = Judge();
        int others = (_transactions?.Violations.Count ?? 0) + (_series?.Violations.Count ?? 0) + (_changes?.Violations.Count ?? 0);
        Console.Error.WriteLine($"{_name}, fault {_faultCount} at {incident.FromUs / 1000} ms: {kind} {victim.Address}, " +
            $"{replaced.Length} replaced; so far {judgment.LostWrites} of {judgment.AcknowledgedWrites} writes lost, " +
            $"{_violations.Count + others} violations");
    }

    /// <summary>Waits until the load flows, so that a fault has something to lose.</summary>
    private void AwaitWrites(SocketLoad load)
    {
        long Acknowledged()
        {
            using (load.Hold()) return _history.AcknowledgedWrites;
        }

        long goal = Acknowledged() + Math.Min(SteadyWrites, 2 * _settings.Rate);
        _cluster.Await(() => Acknowledged() >= goal ? null : "too few writes are acknowledged");
    }

    /// <summary>Keeps the first violation of each key, so that the excuse of a later fault cannot withdraw it.</summary>
    private Judgment Judge()
    {
        Judgment judgment = _checker.Judge();
        _violations.AddRange([.. judgment.Violations.ExceptBy(_violations.Select(static old => old.Key), static found => found.Key)]);
        return judgment;
    }

    private void AddExcuse(FaultKind kind, Excuse excuse)
    {
        _causes[excuse] = kind;
        _checker.Add(excuse);
    }

    private void KeepLogs()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_settings.Logs, Path.GetFileName(_name))).FullName;
        foreach (Server server in _cluster.Servers.Where(static server => File.Exists(server.Log)))
            File.Copy(server.Log, Path.Combine(folder, $"{server.Endpoint.Port}.log"), overwrite: true);
        Console.Error.WriteLine($"{_name}: the logs are in {folder}");
    }
}
