// A load that checks every reply:
//
//   PredictingClient × 30 ─┐                         then Audit: all copies against the clients' model,
//   Observer ──────────────┼─ TLS ─▶ Deployment      a restart of all servers,
//   Operator (faults) ─────┘                         and the Audit again
//
// The seed fixes the draws of each thread. How the threads meet is up to the system.
using System;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Chaos.Replies.Deployments;
using Hexad.Client;
using Hexad.Core;
using Hexad.Processes;

namespace Hexad.Chaos.Replies;

internal sealed class ReplyRun(ReplySettings settings, Deployment deployment)
{
    private readonly ConcurrentQueue<string> _violations = [];
    private readonly SeededRandom _seeds = new((ulong)settings.Seed);

    /// <summary>Returns the exit code.</summary>
    public static int Run(string[] arguments) => Supervisor.Run(() =>
    {
        var settings = new ReplySettings(arguments);
        using Deployment deployment = settings.HasMachines ? new Machines(settings) : new Servers(settings);
        var run = new ReplyRun(settings, deployment);
        run.Attempt("the run", run.Play);
        return run.Report();
    });

    private void Play()
    {
        deployment.Create();
        CheckHostAndThreads();
        Identity[] identities = [.. Enumerable.Range(1, settings.Clients).Select(static number => new Identity(number))];
        foreach (Identity identity in identities) deployment.Configure(identity.UserCommand);

        // On a busy computer any script can last long enough for BUSY.
        deployment.Configure("CONFIG", "SET", "busy-reply-threshold", $"{Patience.UsualMs}");
        var scene = new Scene(deployment, MeasureLoopsPerMs());
        foreach (Endpoint node in deployment.Nodes) deployment.Call(node, "SLOWLOG", "RESET");

        // Below a millisecond, Hexad would time each call by itself, which is not its usual path.
        deployment.Configure("CONFIG", "SET", "slowlog-log-slower-than", "1000", "slowlog-max-len", "1000");
        PredictingClient[] clients = [.. identities.Select(identity => new PredictingClient(identity, scene, _seeds.Next()))];
        try
        {
            Load(scene, identities, clients);
            if (_violations.IsEmpty) Compare(scene, clients);
        }
        finally
        {
            Console.WriteLine(scene.Tally);
            foreach (PredictingClient client in clients) client.Dispose();
        }
    }

    private void CheckHostAndThreads()
    {
        string info = deployment.Call(deployment.Nodes[0], "INFO", "server").Text;
        if (settings.IsHexad && ServerProcess.FieldOf(info, "hexad_host") != settings.Host)
            throw new SetupException($"the servers do not use the {settings.Host} host");
        if (settings.IoThreads > 1 && ServerProcess.FieldOf(info, "io_threads_active") != "1")
            throw new SetupException("the servers do not use I/O threads");
    }

    // The fastest of several tries is the least disturbed.
    private long MeasureLoopsPerMs()
    {
        const int Loops = 3_000_000;
        using Link link = deployment.OpenAsAdministrator(deployment.Owners[0]!);
        return (long)Enumerable.Range(0, 8).Max(_ =>
        {
            long start = Stopwatch.GetTimestamp();
            Deployment.Require(link, "EVAL", $"for i = 1, {Loops} do end", "0");
            return Loops / Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        });
    }

    private void Load(Scene scene, Identity[] identities, PredictingClient[] clients)
    {
        Thread[] threads =
        [
            .. identities.Zip(clients, (identity, client) => Begin(identity.Name, client.Run)),
            Begin("the observer", new Observer(scene, _seeds.Next()).Run),
            Begin("the operator", new Operator(scene, settings.Faults, _seeds.Next()).Run),
        ];
        try
        {
            long start = Stopwatch.GetTimestamp();
            while (_violations.IsEmpty && Stopwatch.GetElapsedTime(start).TotalSeconds < settings.Seconds) Thread.Sleep(100);
            Kind[] required = [.. Tally.AlwaysRequired, .. settings.Faults];
            string[] Missing() => [.. required.Where(kind => scene.Tally[kind] == 0).Select(Tally.NameOf)];
            Patience.Until(() => !_violations.IsEmpty || Missing().Length == 0, "each kind of action has happened",
                (1 + settings.Faults.Length) * Patience.UsualMs, () => "There were no " + string.Join(", no ", Missing()));
            Console.WriteLine($"after {Stopwatch.GetElapsedTime(start).TotalSeconds:F0} s of load:");
        }
        finally
        {
            scene.End();
            foreach (Thread thread in threads) thread.Join();
        }
    }

    private void Compare(Scene scene, PredictingClient[] clients)
    {
        deployment.AwaitHealth();
        var audit = new Audit(deployment, clients.SelectMany(static client => client.Model).ToDictionary(), scene.Tally);
        audit.Check("at the end");
        foreach (Endpoint node in deployment.Nodes)
        {
            string info = deployment.Call(node, "INFO", "persistence").Text;
            foreach (string field in (string[])["rdb_last_bgsave_status", "aof_last_bgrewrite_status", "aof_last_write_status"])
                if (ServerProcess.FieldOf(info, field) != "ok") throw new ViolationException($"{field} of {node} is not ok");
        }

        deployment.Restart();
        audit.Check("after a restart");
    }

    private Thread Begin(string who, Action work)
    {
        var thread = new Thread(() => Attempt(who, work)) { IsBackground = true };
        thread.Start();
        return thread;
    }

    private void Attempt(string who, Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (failure is not ThreadInterruptedException)
        {
            bool isFinding = failure is ViolationException or BrokenLinkException or TimeoutException or SetupException;
            _violations.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {who}: {(isFinding ? failure.Message : failure)}");
        }
    }

    private int Report()
    {
        string name = $"replies-{settings.SetUp}".ToLowerInvariant();
        foreach (string violation in _violations) Console.WriteLine("VIOLATION " + violation);
        if (_violations.IsEmpty)
        {
            Console.WriteLine($"{name}: every reply was right, and all copies agree with the model");
            return 0;
        }

        string logs = Directory.CreateDirectory(Path.Combine(settings.Logs, $"{name}-{settings.Seed}-{Environment.ProcessId}")).FullName;
        foreach ((string file, string text) in deployment.Logs) File.WriteAllText(Path.Combine(logs, $"{file}.log"), text);
        Console.WriteLine($"The logs are in {logs}");
        return 1;
    }
}
