using System.Reflection;
using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

public sealed class EngineWrapperTests
{
    /// <summary>The compiler accepts a wrapper that omits a member with a default, which then hides the inner engine's.</summary>
    [Fact]
    public void No_wrapper_of_an_engine_falls_back_to_a_default_of_the_interface()
    {
        var engine = typeof(IStorageEngine);
        var wrappers = Directory.EnumerateFiles(AppContext.BaseDirectory, "Dynamo.*.dll")
            .SelectMany(file => Assembly.Load(Path.GetFileNameWithoutExtension(file)).DefinedTypes)
            .Where(type => type.IsAssignableTo(engine) && type.DeclaredFields.Any(f => f.FieldType.IsAssignableTo(engine)))
            .ToArray();

        Assert.Contains(typeof(HeldEngine).GetTypeInfo(), wrappers);
        Assert.Empty(
            from wrapper in wrappers
            from method in wrapper.GetInterfaceMap(engine).TargetMethods
            where method.DeclaringType == engine
            select $"{wrapper.Name}.{method.Name}");
    }
}
