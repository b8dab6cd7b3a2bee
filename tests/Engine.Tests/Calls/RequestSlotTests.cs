using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.Core;
using Hexad.Engine.Tests.Cluster;
using Xunit;

namespace Hexad.Engine.Tests.Calls;

public sealed class RequestSlotTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2000)]
    [InlineData(40, 1)]
    public void The_first_key_is_found_however_many_commands_and_arguments_a_transaction_has(int pings, int elements)
    {
        string[][] commands =
            [["MULTI"], .. Enumerable.Repeat<string[]>(["PING"], pings), ["RPUSH", "k", .. Enumerable.Repeat("e", elements)], ["EXEC"]];
        byte[] request = Encoding.ASCII.GetBytes(string.Concat(commands.Select(
            static words => $"*{words.Length}\r\n" + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n")))));
        Assert.Equal(SlotIndex.Of("k"u8).Value, RequestSlot.Of(request, NetScene.Fresh().Host.Node.State));
    }
}
