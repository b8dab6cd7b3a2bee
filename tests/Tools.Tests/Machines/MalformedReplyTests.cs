using Hexad.ClusterTool;
using Hexad.Control;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

public sealed class MalformedReplyTests
{
    [Theory]
    [InlineData("{")]
    [InlineData("{}")]
    [InlineData("[]")]
    [InlineData("""{"plan": [], "done_steps": 0.5}""")]
    public void An_unreadable_result_of_a_worker_is_an_ordinary_error(string result) =>
        Assert.Throws<MachineException>(() => OperationResult.Replay(result, new ClusterReport(), CommandText.Verbs));
}
