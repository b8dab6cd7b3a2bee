using System;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

using Hexad.Core;
using Hexad.Engine;
using Hexad.Host.Log;
using Hexad.Host.Loop;
using Hexad.Host.Process;
using Hexad.Host.Sockets;
using Hexad.Options;
using Hexad.Serving.Seam;

using Microsoft.Extensions.Logging;

using LogLevel = Hexad.Serving.Seam.LogLevel;

namespace Hexad.Embedded;

/// <summary>
/// One run of a node, from its start to its end, on a thread of its own. It is the same event loop as in the server program. What differs
/// is what an end means: nothing here can end the process.
/// </summary>
internal sealed class NodeRun : ILogSink
{
    private readonly string _name;
    private readonly NodeOptions _options;
    private readonly NodeSockets _sockets;
    private readonly ILogger _logger;
    private readonly Action<string, Exception> _failed;
    private readonly NodeLoop _loop;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Thread _thread;
    private Exception? _workerFailure;
    private string _lastWarning = "";
    private volatile bool _isKilled;

    /// <summary>Starts a node.</summary>
    /// <param name="name">Its address, for the log and for reports.</param>
    /// <param name="options">Its configuration.</param>
    /// <param name="sockets">Its sockets, which it disposes.</param>
    /// <param name="clock">The monotonic clock.</param>
    /// <param name="logger">Gets its log.</param>
    /// <param name="failed">Called with a report when it has failed, before <see cref="Ended"/>.</param>
    internal NodeRun(string name, NodeOptions options, NodeSockets sockets, TimeProvider clock, ILogger logger,
        Action<string, Exception> failed)
    {
        (_name, _options, _sockets, _logger, _failed) = (name, options, sockets, logger, failed);
        var facts = new HostFacts(SocketLayer.DefaultName, "", HostFacts.RaiseFileLimit(0), build: Build.Of(typeof(NodeRun).Assembly));
        _loop = new NodeLoop(sockets, this, () => _options.Directory, facts, WorkerFailed)
        {
            Clock = clock,
            ThreadCount = options.IoThreads,
            WhenPhaseChanges = phase =>
            {
                if (phase == NodePhase.Ready) _ready.TrySetResult();
            },
        };
        _thread = new Thread(Run, NodeLoop.StackBytes) { Name = "hexad-" + name, IsBackground = true };
        _thread.Start();
        Ended = WaitForEnd();
    }

    /// <summary>Completes when the node serves clients, or fails if it ends before.</summary>
    internal Task Ready => _ready.Task;

    /// <summary>Completes when nothing of the node is left: no thread, socket, open file or memory.</summary>
    internal Task Ended { get; }

    /// <summary>Asks the node to end in order, as SIGTERM does.</summary>
    internal Task Stop()
    {
        _loop.RequestStop(StopReason.Terminate);
        return Ended;
    }

    /// <summary>Ends the node at once, as SIGKILL does: nothing is saved, and nothing that is not on its way is sent.</summary>
    internal Task Kill()
    {
        _isKilled = true;
        _loop.Post(static (_, _) => throw new KilledException());
        return Ended;
    }

    /// <summary>Runs something on the thread of the node, between two steps. Null if the node ends before.</summary>
    internal async Task<T?> Ask<T>(Func<Node, T> question)
        where T : class
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post((node, _) => answer.SetResult(question((Node)node)));
        return await Task.WhenAny(answer.Task, Ended).ConfigureAwait(false) == answer.Task ? await answer.Task.ConfigureAwait(false) : null;
    }

    /// <summary>Stops the thread of the node, as SIGSTOP does, until <paramref name="resumed"/> completes.</summary>
    internal async Task Pause(Task resumed)
    {
        var paused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post((_, _) =>
        {
            paused.SetResult();
            resumed.Wait();
        });
        await Task.WhenAny(paused.Task, Ended).ConfigureAwait(false);
    }

    /// <summary>Sets which other nodes the node cannot reach; a paused node does that when it continues.</summary>
    internal Task Cut(IReadOnlySet<int> unreachable, bool wait)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Post((_, _) =>
        {
            _sockets.Cut(unreachable);
            done.SetResult();
        });
        return wait ? Task.WhenAny(done.Task, Ended) : Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Write(LogLevel level, LogRole role, string text)
    {
        if (level == LogLevel.Warning) _lastWarning = text;
        // A killed process writes no more either. Before it notices, it may be busy with the end of other nodes.
        if ((int)level < (int)_options.LogLevel || _isKilled) return;
        Microsoft.Extensions.Logging.LogLevel mapped = level switch
        {
            LogLevel.Debug => Microsoft.Extensions.Logging.LogLevel.Trace,
            LogLevel.Verbose => Microsoft.Extensions.Logging.LogLevel.Debug,
            LogLevel.Notice => Microsoft.Extensions.Logging.LogLevel.Information,
            _ => Microsoft.Extensions.Logging.LogLevel.Warning,
        };
        try
        {
            _logger.Log(mapped, default, (_name, text), null, static (line, _) => $"{line._name}: {line.text}");
        }
        catch (Exception)
        {
            // As with the log file of a server: a log that cannot be written must not stop the node. Loggers of test frameworks throw when
            // their test has ended.
        }
    }

    private async Task WaitForEnd()
    {
        await _finished.Task.ConfigureAwait(false);
        _thread.Join();
    }

    private void Run()
    {
        Node? node = null;
        Exception? failure = null;
        try
        {
            node = new Node(_options, _loop, HostFacts.Entropy());
            int code = _loop.Run(node, node.State.Segments);
            if (code != 0) failure = new HexadException(_lastWarning);
        }
        catch (KilledException)
        {
            failure = _workerFailure;
        }
        catch (Exception e)
        {
            failure = e;
        }

        string? report = failure is null ? null : ReportOf(failure, node);
        try
        {
            // First the threads that may still read the node's memory.
            _loop.Dispose();
            if (failure is null) node?.Dispose();
            else node?.Abandon();
        }
        catch (Exception e)
        {
            // After a failure, that may fail, too. The first report is the one that counts.
            report ??= ReportOf(e, null);
            failure ??= e;
            _sockets.Dispose();
        }

        if (report is not null) _failed(report, failure!);
        _ready.TrySetException(new HexadException(report ?? $"The node {_name} was stopped while it started.", failure));
        // Perhaps nobody waits for the start any more.
        _ = _ready.Task.Exception;
        _finished.SetResult();
    }

    private string ReportOf(Exception failure, Node? node) => failure is HexadException
        ? $"The node {_name} has ended: {failure.Message}"
        : $"The node {_name} has failed: {failure.Message}\n{CrashReport.Text(failure, node)}";

    private void WorkerFailed(Exception failure)
    {
        _workerFailure = failure;
        _ = Kill();
    }

    private sealed class KilledException : Exception;
}
