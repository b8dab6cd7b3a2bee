// The loop asks each module for its next wake in every iteration. Through an array of IModule, that would be about 25 interface calls from
// one call site, which the processor cannot predict after a sleep. So the order is code: for each visitor, the compiler makes a copy of it
// with direct calls.
using System.Runtime.CompilerServices;

using Hexad.Core;
using Hexad.Serving;

namespace Hexad.Engine;

/// <summary>Calls the modules of a node in their fixed order.</summary>
internal static class ModuleOrder
{
    private interface IVisitor
    {
        /// <summary>The module is null if this node lacks it.</summary>
        void Visit(IModule? module);
    }

    public static void Start(Node node) => VisitAll(node, default(Starting));

    public static void Tick(Node node) => VisitAll(node, new Ticking(node.Serving));

    public static MonotonicMs NextWake(Node node, MonotonicMs latest) => VisitAll(node, new EarliestWake { At = latest }).At;

    private static T VisitAll<T>(Node node, T visitor) where T : struct, IVisitor
    {
        visitor.Visit(node.Tls);
        visitor.Visit(node.Listeners);
        visitor.Visit(node.Web);
        visitor.Visit(node.Serving.Cron);
        visitor.Visit(node.Serving.Background);
        visitor.Visit(node.Stops);
        visitor.Visit(node.Shutdown);
        visitor.Visit(node.Cluster);
        visitor.Visit(node.Cluster?.KeyGroups);
        visitor.Visit(node.Durable);
        visitor.Visit(node.SlotMigrations);
        visitor.Visit(node.Calls);
        visitor.Visit(node.CrossShard);
        visitor.Visit(node.Changes);
        visitor.Visit(node.Standby);
        visitor.Visit(node.Facts);
        visitor.Visit(node.SingleShard);
        visitor.Visit(node.OneServer);
        visitor.Visit(node.Converted);
        visitor.Visit(node.ScriptSharing);
        visitor.Visit(node.ClientPorts);
        visitor.Visit(node.Storage.Persistence);
        visitor.Visit(node.Storage.Aof);
        visitor.Visit(node.Replication);
        visitor.Visit(node.Serving.KeyWaits);
        visitor.Visit(node.Migrations);
        visitor.Visit(node.PubSub);
        visitor.Visit(node.Tracking);
        visitor.Visit(node.Search);
        visitor.Visit(node.Revocation);
        return visitor;
    }

    private readonly struct Starting : IVisitor
    {
        public void Visit(IModule? module) => module?.Start();
    }

    private struct Ticking(ServingModule serving) : IVisitor
    {
        private bool _isInterrupted;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Visit(IModule? module)
        {
            if (module is null || _isInterrupted) return;
            module.Tick();
            AfterTick();
        }

        [MethodImpl(MethodImplOptions.NoInlining)]
        private void AfterTick()
        {
            // The next module may begin a snapshot or change the role: keys that have expired must be in the stream by then.
            serving.Dispatcher.PropagatePending();
            // A long step has let inputs in, and the data has yet to follow what they have changed.
            _isInterrupted = serving.LongScripts.HasEffects || serving.Atomic.IsAbandoned;
        }
    }

    private struct EarliestWake : IVisitor
    {
        public MonotonicMs At;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Visit(IModule? module)
        {
            if (module is { NextWake: var wake } && wake < At) At = wake;
        }
    }
}
