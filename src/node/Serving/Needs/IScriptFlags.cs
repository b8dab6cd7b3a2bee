using Hexad.Commands;
using Hexad.Wire.Resp;

namespace Hexad.Serving;

/// <summary>Says what a script will do, before it runs.</summary>
public interface IScriptFlags
{
    /// <summary>The flags of a command that runs a script, for this call.</summary>
    Flags FlagsOf(CommandRow row, in Arguments call);
}
