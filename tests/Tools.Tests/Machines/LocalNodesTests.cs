using System.Collections.Generic;
using System.Text;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class LocalNodesTests : SetupScene
{
    [Fact]
    public void Commands_share_a_connection_once_its_login_is_accepted()
    {
        Init(1);
        (Endpoint node, TlsFiles files) = (Machine(1).Nodes[0], Machine(1).Certificates.Files);
        Listeners[node.Port] = new RequestListener(node, files, request =>
        {
            Requests.Add(request[0]);
            return Requests.Count == 1 ? Reply.Scalar(ReplyKind.Error, "LOADING") : Reply.Aggregate(ReplyKind.Array, []);
        });
        using var nodes = new LocalNodes(Machine(1));
        Assert.Throws<MachineException>(() => nodes.Call(node, "PING"));
        nodes.Call(node, "TIME");
        nodes.Call(node, "ROLE");
        Assert.Equal(["AUTH", "AUTH", "TIME", "ROLE"], Requests);
    }

    [Fact]
    public async Task The_old_bus_secret_ends_after_the_links_have_left_it_and_no_link_has_it_afterwards()
    {
        Init(1, "--nodes", "1");
        using IListener listener = Ambient.Listen(Machine(1).Nodes[0], Machine(1).Certificates.Files);
        Task node = Task.Run(() => PlayNode(listener, oldLinkCounts: new([2, 0, 1, 0])), TestContext.Current.CancellationToken);
        using (var nodes = new LocalNodes(Machine(1))) nodes.Apply([MachineSecrets.Former(MachineSecrets.BusSecret)]);
        await node;
        Assert.Equal(["AUTH", "INFO", "INFO", "CONFIG", "INFO", "INFO"], Requests);
    }

    private void PlayNode(IListener listener, Queue<int> oldLinkCounts)
    {
        using IByteTransport transport = listener.Accept().Transport;
        var reader = new ReplyReader();
        while (oldLinkCounts.Count > 0 && transport.Receive(reader.Free(1 << 16).Span) is > 0 and int count)
        {
            reader.Filled(count);
            while (reader.TryRead(out Reply request))
            {
                string command = request.Elements[0].Text;
                bool asksForLinks = command == "INFO" && request.Elements[1].Text == "cluster";
                // The other sections only show whether the node runs.
                if (command != "INFO" || asksForLinks) Requests.Add(command);
                string reply = asksForLinks ? $"cluster_links_with_other_secret:{oldLinkCounts.Dequeue()}" : "OK";
                transport.Send(Encoding.ASCII.GetBytes($"+{reply}\r\n"));
            }
        }
    }
}
