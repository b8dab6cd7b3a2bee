using System.Linq;

using Hexad.Client;
using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class NodeDataTests : SetupScene
{
    [Fact]
    public void The_working_directory_of_a_command_is_not_taken_for_that_of_a_node()
    {
        Init(1);
        MachineDirectory machine = Machine(1);
        GeneratedFile.Write(machine.AcceptedOptionsFile(0), "dir ./\n");
        string[] folders = [.. NodeData.AllOf(machine).Select(static node => node.Folder)];
        Assert.Equal([machine.NodeFolder(1), machine.NodeFolder(2)], folders);
    }
}
