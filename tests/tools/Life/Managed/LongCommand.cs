using System;
using System.Text;
using System.Threading;
using Hexad.Client;
using Hexad.Control;
using Hexad.Machines;

namespace Hexad.Life;

/// <summary>A command with many steps, which <see cref="Interruptions"/> stops halfway.</summary>
internal abstract class LongCommand(ManagedLife life)
{
    private const int MostLaterRequests = 8;

    private VirtualTool? _paused;

    protected ManagedLife Life => life;

    /// <summary>A server at which it can be typed now.</summary>
    protected abstract Server Terminal { get; }

    protected abstract string Text { get; }

    public VirtualTool Begin() => life.Operator.Begin(Terminal, Advice.Split(Text));

    /// <summary>Begins it, and pauses its process a few requests after its first effect. It may end before that.</summary>
    public virtual VirtualTool BeginAndPause()
    {
        VirtualTool tool = Begin();
        int requestsLeft = life.Dice.Between(1, MostLaterRequests);
        bool isUnderWay = false;
        Watch(tool);
        life.Simulator.HexadStarted += WatchWorker;
        Ambient.Host!.Wait(() => requestsLeft <= 0 || tool.HasEnded, Timeout.Infinite);
        life.Simulator.HexadStarted -= WatchWorker;
        requestsLeft = 0;
        return tool;

        void Watch(VirtualTool process) => process.BeforeSend += (_, request) =>
        {
            isUnderWay = isUnderWay || IsUnderWay(Encoding.Latin1.GetString(request));
            if (isUnderWay && --requestsLeft == 0) (_paused = process).SetPaused(true);
        };

        // From then on the verb only watches.
        void WatchWorker(VirtualTool process)
        {
            if (process.Arguments is not ["service", var verb, ..] || !OperationWorker.IsVerb(verb)) return;
            tool.BeforeSend = null;
            Watch(process);
        }
    }

    /// <summary>Ends the pause of the command, or of the worker of its operation.</summary>
    public void Resume() => _paused?.SetPaused(false);

    /// <summary>Checks a cluster in which nobody has typed anything since the command was killed.</summary>
    public abstract void CheckAbandoned();

    /// <summary>Repeats the command unless it has succeeded.</summary>
    public virtual void Complete(Result result)
    {
        if (!result.IsOk) life.Operator.Achieve(() => Terminal, () => Text);
    }

    /// <summary>Waits until no operation runs. Returns whether a fault has made one fail, and <c>status</c> reports that.</summary>
    protected bool NeedsOperatorAfterFault()
    {
        const int WithinMs = 240_000;
        PrintedFinding[] findings = [];
        ClusterLife.Eventually(Rule.NoDeadEnd, WithinMs, () =>
        {
            findings = PrintedFinding.AllIn(life.Operator.Type(Terminal, "status --json").Output);
            return Array.Find(findings, static it => it.Code is FindingCode.OperationRunning or FindingCode.ClusterNotExamined)?.Problem;
        });
        return life.Episode.HasFaults && Array.Exists(findings, static found => found.Code == FindingCode.OperationFailed);
    }

    /// <summary>Whether the command has had an effect once it has sent this request.</summary>
    protected abstract bool IsUnderWay(string request);
}
