using System.Text;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Engine.Tests.Cluster;

/// <summary>A client of one node: sends a command, reads the bytes of its reply.</summary>
public sealed class NetClient(NodeNet net, NetHost host, Link link)
{
    public Link Link => link;

    /// <summary>Runs a command given as words between blanks; the reply's bytes, or an empty text while there is none.</summary>
    public string Run(string line) => Call(line.Split(' '));

    /// <summary>Runs a command given as words, which may contain blanks.</summary>
    public string Call(params string[] words)
    {
        var text = new StringBuilder($"*{words.Length}\r\n");
        foreach (string word in words) text.Append($"${word.Length}\r\n{word}\r\n");
        host.Step(() => host.Node.Received(host.Time, link, Encoding.Latin1.GetBytes(text.ToString())));
        string reply = Read();
        // What changes nodes.conf is answered when that is on disk.
        for (int i = 0; i < 20 && reply.Length == 0 && words is ["CLUSTER", not "SAVECONFIG", ..]; i++)
        {
            net.Run(1);
            reply = Read();
        }

        return reply;
    }

    public bool IsClosed => host.Closed.Contains(link);

    /// <summary>Whether it is closed, and has no output left.</summary>
    public bool HasEnded => IsClosed && link.Output.IsEmpty;

    public bool UsesTls => link.UsesTls;

    public bool IsRead => !host.Unread.Contains(link);

    public bool IsBeingAnswered => link.Owner!.IsAnswering;

    public void Send(byte[] bytes) => host.Step(() => host.Node.Received(host.Time, link, bytes));

    /// <summary>Passes bytes to the node within a step that has begun.</summary>
    public void Deliver(byte[] bytes) => host.Node.Received(host.Time, link, bytes);

    public string Read()
    {
        byte[] bytes = link.Output.ToArray()[..(int)link.Output.Sendable];
        link.Output.Consume(bytes.Length);
        return Encoding.Latin1.GetString(bytes);
    }

    /// <summary>Reads until there is nothing more, also what the node sends only when its earlier output has gone.</summary>
    public string ReadAll()
    {
        var text = new StringBuilder(Read());
        while (link.WantsDrained)
        {
            link.WantsDrained = false;
            host.Step(() => host.Node.Drained(host.Time, link));
            text.Append(Read());
        }

        return text.ToString();
    }

    /// <summary>Ends its input while output is held, so that the host keeps the link.</summary>
    public void EndInput() => link.HasInputEnded = true;

    /// <summary>Closes the connection.</summary>
    public void Leave(LinkFault fault = LinkFault.ClosedByPeer) => host.Step(() => host.Node.LinkClosed(host.Time, link, fault));

    public Session Session => (Session)link.Owner!;

    public void SpeakResp3() => ((Session)link.Owner!).Resp3 = true;
}
