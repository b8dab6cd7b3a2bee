using System.Linq;
using Hexad.Control;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class MemberSurveyTests
{
    private const string Primary = "primary 10.0.0.2:6379@16379,pod-1 master - 0 0 1 connected 0-16383";
    private const string Successor = "successor 10.0.0.3:6379@16379,pod-0 slave primary 0 0 1 connected";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_is_replaced_even_if_its_successor_has_heard_of_its_last_address(bool isSuccessorFirst)
    {
        ObservedNode[] nodes =
        [
            Node(Primary, Successor, "former :0@0,pod-0 slave,fail,noaddr primary 0 0 1 disconnected"),
            Node(Successor, Primary, "former 10.0.0.1:6379@16379 slave,fail - 0 0 0 disconnected"),
        ];

        var membership = new MemberSurvey(["pod-0:6379", "pod-1:6379"], isSuccessorFirst ? [nodes[1], nodes[0]] : nodes);

        Assert.Empty(membership.Unlisted);
        Assert.Equal("former", Assert.Single(membership.Replaced).Id);
    }

    private static ObservedNode Node(params string[] lines)
    {
        Assert.True(NodeView.TryParse(string.Join('\n', lines), out var views));
        return new ObservedNode(views[0].Name, views[0], views.Skip(1), "");
    }
}
