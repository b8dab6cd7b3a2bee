using System;
using System.Net.Sockets;
using System.Threading;

using Hexad.Processes;
using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary><see cref="IHost.DeliveredBytes"/>.</summary>
public sealed class DeliveryTests
{
    private const int ReplyBytes = 512 * 1024;

    public static TheoryData<string> Grounds => ScriptedNode.GroundsOfClients;

    [Theory]
    [MemberData(nameof(Grounds))]
    public void Bytes_in_the_send_buffer_have_not_arrived(string ground)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux reports acknowledgements");
        int port = FreePorts.Take();
        Link? accepted = null;
        using var node = new ScriptedNode(ground, ScriptedNode.Tcp("127.0.0.1", port));
        node.OnReceived = (self, link, _) =>
        {
            (accepted = link).Output.Write(new byte[ReplyBytes]);
            self.Send(link);
        };
        node.Start();
        using Socket client = ScriptedNode.Client("127.0.0.1", port);
        client.ReceiveBufferSize = 64 * 1024;
        client.Send("x"u8);

        Until(() => accepted?.Output.Sent == ReplyBytes);
        for (int i = 0; i < 3; i++) Assert.InRange(node.Ask(() => node.Host.DeliveredBytes(accepted!)), 0, client.Available);
        ScriptedNode.Read(client, ReplyBytes);
        Until(() => node.Host.DeliveredBytes(accepted!) == ReplyBytes);

        void Until(Func<bool> holds) => Assert.True(SpinWait.SpinUntil(() => node.Ask(holds), TimeSpan.FromSeconds(20)));
    }
}
