using Hexad.Options;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>
/// Updates what is derived from options. Each option names in its declaration what that is: see <see cref="OptionUpdates"/>.
/// </summary>
internal static class OptionChanges
{
    /// <summary>Options have changed, or the node starts.</summary>
    public static void Apply(Node node, OptionUpdates updates)
    {
        if ((updates & OptionUpdates.MemoryLimit) != 0) node.Serving.Eviction.LimitChanged();
        if ((updates & OptionUpdates.Importing) != 0) node.State.Set(NodeConditions.Importing, node.State.Options.ImportMode);
        if ((updates & OptionUpdates.OutputLimits) != 0) node.Serving.Sessions.ReadOutputLimits();
        if ((updates & OptionUpdates.Observation) != 0) node.Serving.Observer.Refresh();
        if ((updates & OptionUpdates.Replication) != 0) node.Replication.OptionsChanged();
        if ((updates & OptionUpdates.Password) != 0) node.Users.SetDefaultPassword(node.State.Options.RequirePass);
        if ((updates & OptionUpdates.Persistence) != 0) {
            node.Storage.Persistence.OptionsChanged();
            node.Storage.Aof.OptionsChanged();
        }

        if ((updates & OptionUpdates.Cluster) != 0) node.Cluster?.OptionsChanged();
        if ((updates & OptionUpdates.TlsInterval) != 0) node.Tls.PlanCheck();
        if ((updates & OptionUpdates.ProcessTitle) != 0) node.ChangeTitle();
    }
}
