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
}
