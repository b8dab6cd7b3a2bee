using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;

using Hexad.Serving.Seam;

using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The local ports of outgoing connections.</summary>
[SupportedOSPlatform("linux")]
public sealed class SourcePortTests
{
    public static TheoryData<string> Grounds => ScriptedNode.Grounds;

    /// <summary>The kernel picks one of 14,000 ports for each target. It is all but impossible that 800 picks differ.</summary>
    [Theory]
    [MemberData(nameof(Grounds))]
    public void Connections_from_one_address_to_different_targets_share_ports(string ground)
    {
        List<Socket> targets = [.. Enumerable.Range(0, 800).Select(static _ => new Socket(SocketType.Stream, ProtocolType.Tcp))];
        try
        {
            using ScriptedNode node = new ScriptedNode(ground).Start();
            node.OnOpened = (n, link) => n.Note($"{link.Local}");
            foreach (Socket target in targets)
            {
                target.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.3"), 0));
                target.Listen();
                var remote = new Endpoint("127.0.0.3", ((IPEndPoint)target.LocalEndPoint!).Port);
                node.Do(n => n.Host.Connect(
                    new Link(LinkKind.BusOutbound, n.Pool) { Remote = remote, Local = new Endpoint("127.0.0.2", 0) }));
            }

            List<string> sources = targets.ConvertAll(_ => node.Next());
            Assert.All(sources, static source => Assert.Matches(@"^127\.0\.0\.2:[1-9]", source));
            Assert.True(sources.Distinct().Count() < sources.Count);
        }
        finally
        {
            targets.ForEach(static target => target.Dispose());
        }
    }
}
