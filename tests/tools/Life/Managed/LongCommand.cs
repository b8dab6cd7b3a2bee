using System;
using System.Text;
using System.Threading;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>A command with many steps, which <see cref="Interruptions"/> stops halfway.</summary>
internal abstract class LongCommand(ManagedLife life)
{
    private const int MostLaterRequests = 8;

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
        tool.BeforeSend = (_, request) =>
        {
            isUnderWay = isUnderWay || IsUnderWay(Encoding.Latin1.GetString(request));
            if (isUnderWay && --requestsLeft == 0) tool.SetPaused(true);
        };
        Ambient.Host!.Wait(() => requestsLeft <= 0 || tool.HasEnded, Timeout.Infinite);
        return tool;
    }

    /// <summary>Checks a cluster in which nobody has typed anything since the command was killed.</summary>
    public abstract void CheckAbandoned();

    /// <summary>Repeats the command unless it has succeeded.</summary>
    public virtual void Complete(Result result)
    {
        if (!result.IsOk) life.Operator.Achieve(() => Terminal, () => Text);
    }

    /// <summary>The known fault that explains its failure beside another command, if any.</summary>
    public virtual KnownFault ExplainFailure(Result result, LongCommand other) => KnownFault.None;

    /// <summary>Whether the command has had an effect once it has sent this request.</summary>
    protected abstract bool IsUnderWay(string request);
}
